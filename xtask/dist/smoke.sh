#!/bin/sh
# Checks a built program on any system, on loopback only: sh xtask/dist/smoke.sh PROGRAM
set -eu
program=$1
photo=$(dirname "$0")/../../crates/ourspace/demo/lake.jpg
work=$(mktemp -d)
export OURSPACE_PASSWORD='smoke test password' OURSPACE_LOCAL=1

at() {
    home=$work/$1
    shift
    "$program" --home "$home" "$@"
}
trap 'at user stop || :; at mirror stop || :; rm -rf "$work" || :' EXIT

at user init --yes >/dev/null
at mirror init --mirror-only
for node in user mirror; do
    at "$node" open --no-browser -- --local --no-tox >/dev/null
done
at user post Smoke --media "$photo"
at mirror host pair | tail -n 1 | at user host add -
at user host wait
at mirror timeline | grep Smoke
at user backup "$work/backup"
at restored restore "$work/backup"
at restored verify
at user export "$work/site"
at user verify "$work/site"
