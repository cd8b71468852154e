#!/usr/bin/env bash
# Prints the CycloneDX list of the libraries that the last build with -Pdist distributes.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

exec "${JAVA_HOME:+$JAVA_HOME/bin/}java" deploy/advisories/Components.java deploy/advisories/hidden.txt "$(cat deploy/target/maven-repository.txt)" \
    {deploy,connectors/agent,analytics/sql,analytics/flink-connector,client-sdk-shaded}/target/distributed-jars.txt
