# What somebody should look at, by the codes of docs/problems.md. Every node reports the problems
# of the whole pool, so the rules take the highest value. alerts_test.yml has an example of each.
groups:
  - name: skyring
    rules:
      - alert: SkyringNodeDown
        expr: up{job="skyring"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          action: Start it again. If its disk is lost, start an empty node, and forget this one.

      - alert: SkyringReadOnly
        expr: >-
          max by (job, code) (skyring_problems{
            code=~"no_quorum|node_read_only|names_blocked|clock_wrong"
          }) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Files cannot be saved: {{ $labels.code }}"
          action: Run skyring health. It names the nodes, and says what to do.

      - alert: SkyringFilesUnreadable
        expr: max by (job, code) (skyring_problems{code="blocks_unavailable"}) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Files cannot be read: {{ $labels.code }}"
          action: Run skyring health. It names the nodes, and says what to do.

      - alert: SkyringNoSpace
        expr: max by (job, code) (skyring_problems{code=~"pool_full|metadata_full"}) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "There is no space for new files: {{ $labels.code }}"
          action: Run skyring health. It names the nodes, and says what to do.

      - alert: SkyringCopiesMissing
        expr: max by (job, code) (skyring_problems{code="copies_missing"}) > 0
        for: 2h
        labels: { severity: critical }
        annotations:
          summary: "Repair has not finished in two hours: {{ $labels.code }}"
          action: Run skyring health. It names the nodes, and says what to do.

      - alert: SkyringFull
        expr: >-
          max by (job, code) (skyring_problems{
            code=~"space_low|metadata_low|node_full|disk_full"
          }) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "Space runs out: {{ $labels.code }}"
          action: Run skyring health. It names the nodes, and says what to do.

      - alert: SkyringWorkerStopped
        expr: max by (job, code) (skyring_problems{code="worker_stopped"}) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "A background loop has stopped: {{ $labels.code }}"
          action: Run skyring health. It names the nodes, and says what to do.

      - alert: SkyringProblem
        expr: >-
          max by (job, code) (skyring_problems{
            severity="warning",
            code!~"copies_missing|space_low|metadata_low|node_full|disk_full|worker_stopped"
          }) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The pool needs attention: {{ $labels.code }}"
          action: Run skyring health. It names the nodes, and says what to do.

      - alert: SkyringStuck
        expr: max by (job, code) (skyring_problems{code=~"starting|handover"}) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "A start or a handover does not end: {{ $labels.code }}"
          action: Run skyring health. It names the nodes, and says what to do.
