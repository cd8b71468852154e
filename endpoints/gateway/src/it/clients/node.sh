#!/usr/bin/env bash
# Drives a Millrace server with @aws-sdk/client-kinesis and @aws-sdk/client-firehose; installs what package-lock.json names.
# With DELIVERED, the directory that the server has as the place of all buckets, it looks at what is delivered.
# Usage: node.sh ENDPOINT [STREAM]
set -euo pipefail

endpoint=${1:?usage: node.sh ENDPOINT [STREAM]}
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

if ! node --version >/dev/null 2>&1 || ! npm --version >/dev/null 2>&1; then
    echo "Node.js or npm is missing. Install both, Node.js 18 or newer (Debian, Ubuntu: apt-get install nodejs npm)." >&2
    exit 3
fi

cd "$here/node"
./install.sh
node kinesis.mjs "$endpoint" "${2:-node-check}"
exec node firehose.mjs "$endpoint" "${2:-node-check}"
