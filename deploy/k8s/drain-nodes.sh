#!/usr/bin/env bash
# Drains the extra nodes beyond COUNT, and then allows the StatefulSet millrace-node to be scaled down to COUNT.
# It uses kubectl's current context.
set -euo pipefail

die() {
    echo "drain-nodes: $*" >&2
    exit 1
}

[ $# -eq 2 ] || die "usage: drain-nodes.sh NAMESPACE COUNT, where COUNT is the number of extra nodes to keep"
namespace=$1 count=$2
[[ $count =~ ^(0|[1-9][0-9]{0,5})$ ]] || die "COUNT is '$count'; give the number of extra nodes to keep, such as 3"

state=$(kubectl -n "$namespace" get statefulset millrace-node -o 'jsonpath={.metadata.generation} {.spec.replicas}')
read -r generation current <<<"$state"
[ "$count" -lt "$current" ] || die "there are $current extra nodes, so keeping $count leaves nothing to drain"

# With --server-settings, the command line takes the address, TLS settings and secret from the pod's environment.
millrace() {
    kubectl -n "$namespace" exec millrace-0 -c millrace -- millrace "$@" --server-settings /dev/null
}

members=$(millrace node list) || die "cannot list the nodes, so scaling down is still refused"
later=
for ((i = count; i < current; i++)); do
    node=millrace-node-$i
    # A pod that was never scheduled has not joined the cluster.
    if grep -q "^$node " <<<"$members"; then
        millrace node drain "$node" --wait-timeout 24h || die "$node is not drained, so scaling down is still refused"
        later+="  kubectl -n $namespace exec millrace-0 -c millrace -- millrace node remove $node --server-settings /dev/null"$'\n'
    fi
    later+="  kubectl -n $namespace delete pvc data-$node"$'\n'
done
kubectl -n "$namespace" annotate statefulset millrace-node --overwrite "millrace.io/drained=$generation:$count"

echo "Now set the number of extra nodes to $count in your overlay or Helm values, and apply it. When the pods are gone, run:"
printf %s "$later"
