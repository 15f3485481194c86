# promtool test rules alerts_test.yml
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - { series: 'up{job="skyring", instance="a"}', values: "1x200" }
      - { series: 'up{job="skyring", instance="b"}', values: "1x100 0x100" }
      - series: 'skyring_problems{code="no_quorum", severity="critical", instance="a"}'
        values: "0x10 1x190"
      - series: 'skyring_problems{code="no_quorum", severity="critical", instance="b"}'
        values: "0x10 1x190"
      - series: 'skyring_problems{code="blocks_unavailable", severity="critical", instance="a"}'
        values: "0x10 1x190"
      - series: 'skyring_problems{code="pool_full", severity="critical", instance="a"}'
        values: "0x10 1x190"
      - series: 'skyring_problems{code="copies_missing", severity="warning", instance="a"}'
        values: "0x10 1x190"
      - series: 'skyring_problems{code="disk_full", severity="warning", instance="a"}'
        values: "0x10 1x190"
      - series: 'skyring_problems{code="worker_stopped", severity="warning", instance="a"}'
        values: "0x10 1x190"
      - series: 'skyring_problems{code="node_expelled", severity="warning", instance="a"}'
        values: "0x10 1x190"
      - series: 'skyring_problems{code="handover", severity="info", instance="a"}'
        values: "0x10 1x190"
    alert_rule_test:
      - eval_time: 104m
        alertname: SkyringNodeDown
      - eval_time: 107m
        alertname: SkyringNodeDown
        exp_alerts:
          - exp_labels: { job: skyring, instance: b, severity: warning }
            exp_annotations:
              summary: b does not answer
              action: Start it again. If its disk is lost, start an empty node, and forget this one.
      - eval_time: 12m
        alertname: SkyringReadOnly
      - eval_time: 140m
        alertname: SkyringReadOnly
        exp_alerts:
          - exp_labels: { code: no_quorum, severity: critical }
            exp_annotations:
              summary: "Files cannot be saved: no_quorum"
              action: Run skyring health. It names the nodes, and says what to do.
      - eval_time: 12m
        alertname: SkyringFilesUnreadable
      - eval_time: 140m
        alertname: SkyringFilesUnreadable
        exp_alerts:
          - exp_labels: { code: blocks_unavailable, severity: critical }
            exp_annotations:
              summary: "Files cannot be read: blocks_unavailable"
              action: Run skyring health. It names the nodes, and says what to do.
      - eval_time: 12m
        alertname: SkyringNoSpace
      - eval_time: 140m
        alertname: SkyringNoSpace
        exp_alerts:
          - exp_labels: { code: pool_full, severity: critical }
            exp_annotations:
              summary: "There is no space for new files: pool_full"
              action: Run skyring health. It names the nodes, and says what to do.
      - eval_time: 12m
        alertname: SkyringCopiesMissing
      - eval_time: 140m
        alertname: SkyringCopiesMissing
        exp_alerts:
          - exp_labels: { code: copies_missing, severity: critical }
            exp_annotations:
              summary: "Repair has not finished in two hours: copies_missing"
              action: Run skyring health. It names the nodes, and says what to do.
      - eval_time: 12m
        alertname: SkyringFull
      - eval_time: 140m
        alertname: SkyringFull
        exp_alerts:
          - exp_labels: { code: disk_full, severity: warning }
            exp_annotations:
              summary: "Space runs out: disk_full"
              action: Run skyring health. It names the nodes, and says what to do.
      - eval_time: 12m
        alertname: SkyringWorkerStopped
      - eval_time: 140m
        alertname: SkyringWorkerStopped
        exp_alerts:
          - exp_labels: { code: worker_stopped, severity: warning }
            exp_annotations:
              summary: "A background loop has stopped: worker_stopped"
              action: Run skyring health. It names the nodes, and says what to do.
      - eval_time: 12m
        alertname: SkyringProblem
      - eval_time: 140m
        alertname: SkyringProblem
        exp_alerts:
          - exp_labels: { code: node_expelled, severity: warning }
            exp_annotations:
              summary: "The pool needs attention: node_expelled"
              action: Run skyring health. It names the nodes, and says what to do.
      - eval_time: 12m
        alertname: SkyringStuck
      - eval_time: 140m
        alertname: SkyringStuck
        exp_alerts:
          - exp_labels: { code: handover, severity: warning }
            exp_annotations:
              summary: "A start or a handover does not end: handover"
              action: Run skyring health. It names the nodes, and says what to do.
