// Tests that need a program or data that a bare machine may lack. Such a test is ignored there,
// under a name that says what it needs, and the gate lists it with the package to install.
// `deno task ok` leaves all of these tests to `.ci/run`, so it runs the same on every machine.

/** Part of the name of every test with needs. */
export const needsMark = "[needs ";
const chromiumNames = [
  "chromium",
  "chromium-browser",
  "google-chrome",
  "google-chrome-stable",
  "chrome",
];

/** What a test may need, and how to get it. */
export type Need =
  | "age"
  | "avahi-daemon"
  | "aws"
  | "buildah"
  | "busybox"
  | "actionlint"
  | "curl"
  | "kube-apiserver"
  | "mkfs.exfat"
  | "mkfs.ntfs"
  | "mkfs.xfs"
  | "other-systems"
  | "qemu-aarch64-static"
  | "systemd-nspawn"
  | "sudo"
  | "cjpeg"
  | "openssl"
  | "fail2ban-regex"
  | "pebble"
  | "WebKitWebDriver"
  | "xvfb-run"
  | "fish"
  | "fuse"
  | "firefox-esr"
  | "nft"
  | "nginx"
  | "apache2"
  | "caddy"
  | "haproxy"
  | "sshd"
  | "unzip"
  | "python3"
  | "ipfs"
  | "javac"
  | "joplin"
  | "zsh"
  | "promtool"
  | "chromium"
  | "nc"
  | "node"
  | "npm"
  | "script"
  | "strace"
  | "systemd-analyze"
  | "prlimit"
  | "ps"
  | "litmus"
  | "mc"
  | "minio"
  | "rclone"
  | "restic"
  | "s3cmd"
  | "s3fs"
  | "weed"
  | "garage"
  | "traefik"
  | "podman"
  | "dockerd"
  | "workerd"
  | "docker-compose"
  | "git"
  | "glewlwyd"
  | "vectors"
  | "newest-programs"
  | "ip"
  | "mkfs.btrfs"
  | "mkfs.ext4"
  | "mount";

const remedies: Readonly<Record<Need, string>> = {
  age: "the Debian package age",
  "avahi-daemon": "the Debian packages avahi-daemon and libnss-mdns",
  aws: "the Debian package awscli",
  buildah: "the Debian package buildah",
  busybox: "the Debian package busybox-static",
  actionlint: "the package actionlint of conda-forge",
  curl: "the Debian package curl",
  "kube-apiserver": "the packages kubernetes-server, kubernetes-client and etcd of conda-forge",
  "mkfs.exfat": "the Debian packages exfatprogs and exfat-fuse, and loop devices (root)",
  "mkfs.ntfs": "the Debian package ntfs-3g, and loop devices (root)",
  "mkfs.xfs": "the Debian package xfsprogs, and loop devices (root)",
  "other-systems": "the folder that .ci/other-systems fills, named by SKYRING_SYSTEMS",
  "qemu-aarch64-static": "the Debian packages qemu-user-static and libgcc-s1-arm64-cross",
  "systemd-nspawn": "the Debian packages systemd-container, dbus and libpam-systemd",
  sudo: "the Debian package sudo",
  cjpeg: "the Debian package libjpeg-turbo-progs",
  pebble: "the Debian package pebble",
  WebKitWebDriver: "the Debian package webkit2gtk-driver",
  "xvfb-run": "the Debian packages xvfb and xauth",
  openssl: "the Debian package openssl",
  "firefox-esr": "the Debian package firefox-esr",
  "fail2ban-regex": "the Debian package fail2ban",
  fish: "the Debian package fish",
  fuse: "a kernel with FUSE and time namespaces, and permission to mount (root)",
  glewlwyd: "the Debian package glewlwyd",
  nft: "the Debian package nftables",
  nginx: "the Debian package nginx-light",
  apache2: "the Debian package apache2-bin",
  caddy: "the Debian package caddy",
  haproxy: "the Debian package haproxy",
  sshd: "the Debian package openssh-server",
  ipfs: "the package kubo of conda-forge",
  javac: "the Debian package default-jdk-headless",
  joplin: "the npm package joplin",
  python3: "the Debian package python3",
  unzip: "the Debian package unzip",
  zsh: "the Debian package zsh",
  promtool: "the Debian package prometheus",
  chromium: "the Debian package chromium, or Google Chrome",
  nc: "the Debian package netcat-openbsd",
  node: "Node.js 20 or later (the Debian package nodejs)",
  npm: "npm (the Debian package npm, or Node.js with it)",
  script: "the Debian package bsdutils",
  strace: "the Debian package strace",
  "systemd-analyze": "the Debian package systemd",
  prlimit: "the Debian package util-linux",
  ps: "the Debian package procps",
  git: "the Debian package git",
  litmus: "the Debian package litmus",
  mc: "the package minio-client of conda-forge",
  minio: "the package minio-server of conda-forge",
  weed: "the package seaweedfs of conda-forge",
  garage: "the package garage of conda-forge",
  traefik: "the package traefik of conda-forge",
  podman: "the Debian packages podman, crun, netavark, aardvark-dns and iptables, and root",
  dockerd: "the Debian packages docker.io and iptables, and root",
  workerd: "the npm package workerd",
  "docker-compose": "the package docker-compose of conda-forge",
  rclone: "the Debian package rclone",
  restic: "the Debian package restic",
  s3cmd: "the Debian package s3cmd",
  s3fs: "the Debian package s3fs, and rights to mount with FUSE (root)",
  ip: "the Debian package iproute2, and rights to make network namespaces (root)",
  "mkfs.btrfs": "the Debian package btrfs-progs, a kernel with btrfs, and loop devices (root)",
  "mkfs.ext4": "the Debian package e2fsprogs, and loop devices (root)",
  mount: "the Debian package mount, and rights to mount a tmpfs (root)",
  "newest-programs": "the folder that .ci/newest-programs fills, named by SKYRING_PROGRAMS",
  vectors: "the public test vectors, their folder named by SKYRING_VECTORS",
};

/** Name and ignore flag of a test with needs: `Deno.test({ ...needing(["nc"], name), fn })`. */
export function needing(
  needs: readonly Need[],
  name: string,
): { readonly name: string; readonly ignore: boolean } {
  const ignore = !needs.every(isPresent);
  return { name: `${name} ${needsMark}${needs.join(", ")}]`, ignore };
}

/** How to make an ignored test run, taken from its name; undefined when it does not say. */
export function remedyOf(testName: string): string | undefined {
  const needs = testName.match(/\[needs ([\w., -]+)\]$/)?.[1]?.split(", ") ?? [];
  const known = needs.filter((need): need is Need => need in remedies);
  const missing = known.filter((need) => !isPresent(need));
  return missing.length === 0 ? undefined : missing.map((need) => remedies[need]).join(", and ");
}

/** Whether the need is met on this machine. @throws never */
export function isPresent(need: Need): boolean {
  if (["ip", "mount", "s3fs"].includes(need) && Deno.uid() !== 0) return false;
  if (need === "fuse") return Deno.uid() === 0 && canOpen("/dev/fuse");
  if (need === "s3fs" && !canOpen("/dev/fuse")) return false;
  if (need.startsWith("mkfs.") && !canOpen("/dev/loop-control")) return false;
  if (need === "other-systems") return (Deno.env.get("SKYRING_SYSTEMS") ?? "") !== "";
  if (need === "vectors") return (Deno.env.get("SKYRING_VECTORS") ?? "") !== "";
  if (need === "newest-programs") return (Deno.env.get("SKYRING_PROGRAMS") ?? "") !== "";
  return programPath(need) !== undefined;
}

/** Finds a program on the PATH, and accepts Chrome in place of Chromium. */
export function programPath(program: Need): string | undefined {
  const names = program === "chromium" ? chromiumNames : [program];
  const folders = (Deno.env.get("PATH") ?? "").split(Deno.build.os === "windows" ? ";" : ":");
  return names.flatMap((name) => folders.map((folder) => `${folder}/${name}`)).find((path) => {
    try {
      return Deno.statSync(path).isFile;
    } catch {
      return false; // not in this folder of the path
    }
  });
}

/** A container may have the device, and yet forbid to open it. */
function canOpen(device: string): boolean {
  try {
    Deno.openSync(device, { read: true, write: true }).close();
    return true;
  } catch {
    return false;
  }
}
