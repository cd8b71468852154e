#!/usr/bin/env bash
# Installs what package-lock.json names beside the sources, so that it is not fetched in each build. A changed lock file makes it again.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

# Tests run at the same time.
if command -v flock >/dev/null; then
    exec 9<package-lock.json
    flock 9
fi
if ! cmp -s package-lock.json node_modules/.installed-lock.json; then
    npm ci --no-audit --no-fund --loglevel=error
    cp package-lock.json node_modules/.installed-lock.json
fi
