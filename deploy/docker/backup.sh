#!/usr/bin/env bash
# Backs up the running Compose cluster into a directory of this machine. The files belong to the caller.
set -euo pipefail

if [ $# -ne 1 ] || [[ $1 == -* || $1 == *:* ]]; then
    echo "usage: backup.sh DIRECTORY, where DIRECTORY is a local path without a colon" >&2
    exit 2
fi
mkdir -p "$1"
directory=$(cd "$1" && pwd)
cd "$(dirname "${BASH_SOURCE[0]}")"
exec docker compose run --rm -T --user "$(id -u):$(id -g)" --volume "$directory:/backups" backup
