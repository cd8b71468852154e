#!/usr/bin/env bash
# Tests the chart in the cluster of cluster.sh, which sets WORK. .ci/kubelet builds the images and sets IMAGE.
#   scenario.sh [STEP...]    The default steps are at the end. Later steps use what earlier ones have created.
set -eEuo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../../.."

CHART=${CHART:-deploy/k8s/helm/millrace}
readonly SMALL=(--set "image.repository=$IMAGE,image.tag=old,storage.size=2Gi,envSecrets={jvm}"
    --set resources.requests.cpu=100m,resources.requests.memory=1Gi,resources.limits.memory=1Gi)
readonly WAIT=(--wait --timeout 15m)
namespace=millrace

kube() {
    kubectl -n "$namespace" "$@"
}

millrace() {
    kube exec millrace-1 -c millrace -- millrace "$@" --server-settings /dev/null
}

expect() {
    [ "$2" = "$3" ] || { echo "FAILED: $1: expected '$3', but got '$2'" >&2 && false; }
}

# Runs until the load's log contains the text, and fails if the load ends without it.
await_load() {
    local end=$((SECONDS + 300)) phase
    while phase=$(kube get pod load -o 'jsonpath={.status.phase}') && ! grep -q "$1" <<<"$(kube logs load 2>/dev/null)"; do
        [[ $phase != Failed && $phase != Succeeded && $SECONDS -lt $end ]] || { kube logs load && false; }
        sleep 2
    done
}

create_namespace() {
    namespace=$1
    kubectl create namespace "$namespace"
    kubectl label namespace "$namespace" pod-security.kubernetes.io/enforce=restricted
    # Without control groups, a JVM would size its heap by the host's memory. The other option saves CPU time.
    kube create secret generic jvm --from-literal='JAVA_TOOL_OPTIONS=-XX:MaxRAM=1g -XX:TieredStopAtLevel=1'
}

# A claim with the given name, for a directory that all machines and namespaces share.
create_claim() {
    install -d -o 10001 "$WORK/$1"
    kube create -f - <<EOF
apiVersion: v1
kind: PersistentVolume
metadata: {name: $1-$namespace}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteMany], hostPath: {path: $WORK/$1}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: $1}
spec: {volumeName: $1-$namespace, storageClassName: "", accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}}
EOF
}

upgrade() {
    helm upgrade millrace "$CHART" -n "$namespace" --reuse-values --hide-notes "$@"
}

# The last servers would wait two minutes for their turn to stop.
uninstall() {
    helm uninstall millrace -n "$namespace"
    kube delete pods --all --grace-period=1 --wait=false
}

# The production defaults: TLS, access keys, and one pod on each machine.
step_install() {
    create_namespace millrace
    create_claim backups
    helm install millrace "$CHART" -n "$namespace" "${WAIT[@]}" "${SMALL[@]}" \
        --set backup.schedule=@yearly,backup.to=test,backup.existingClaim=backups
}

# With step_upgrade_earlier, this replaces step_install and step_grow. It needs the repository's history.
step_install_earlier() {
    mkdir -p "$WORK/earlier"
    git archive cb149ec01 deploy/k8s/helm/millrace | tar -x -C "$WORK/earlier" --strip-components=4
    CHART=$WORK/earlier step_install
    CHART=$WORK/earlier step_grow
}

step_test() {
    helm test millrace -n "$namespace" --logs
}

secret_value() {
    kubectl -n millrace get secret "$1" -o "go-template={{index .data \"$2\" | base64decode}}"
}

# A second cluster, with a tier, a quota and an extra volume, mirrors the first.
step_mirror() {
    millrace stream create mirrored --shards 1
    millrace put mirrored hello --key k
    create_namespace copy
    create_claim tier
    kube create secret generic source-ca --from-literal="ca.crt=$(secret_value millrace-tls ca.crt)"
    kube create secret generic source-key \
        --from-literal="MILLRACE_FROM_ACCESS_KEY_ID=$(secret_value millrace-access-key access-key-id)" \
        --from-literal="MILLRACE_FROM_SECRET_ACCESS_KEY=$(secret_value millrace-access-key secret-access-key)"
    kube create secret generic vault --from-literal=token=dummy
    helm install millrace "$CHART" -n "$namespace" "${WAIT[@]}" "${SMALL[@]}" --hide-notes -f - <<EOF
tier: {existingClaim: tier}
quotas: {users: {reports: {write: 5MiB/s}}}
mirrors: {dr: {from: ["millrace-0.millrace.millrace.svc.cluster.local:7400"], envSecret: source-key, caSecret: source-ca}}
extraVolumes: [{name: vault, secret: {secretName: vault}}]
extraVolumeMounts: [{name: vault, mountPath: /etc/vault}]
EOF
    local end=$((SECONDS + 300))
    until [ "$(millrace get mirrored --output raw --quiet)" = hello ]; do
        [ $SECONDS -lt $end ] || { kube logs deployment/millrace-mirror-dr && false; }
        sleep 5
    done
    expect "the quotas of reports" "$(millrace quota list | grep -c reports)" 1
    expect "the tier's marker" "$(find "$WORK/tier" -type f -printf found -quit)" found
    kube exec millrace-0 -c millrace -- sh -c '[ -r /etc/vault/token ]'
    uninstall
    namespace=millrace
}

# Prints the IDs and settings of what step_provision creates.
resources() {
    local command
    for command in "stream list" "queue list" "user list" "acl list" "quota list" "delivery describe archive"; do
        # shellcheck disable=SC2086
        millrace $command -o json | grep -v oldestAge
    done
}

# Waits until the pod of the chart's job has logged a text, and prints its name.
await_provisioning() {
    local end=$((SECONDS + 600)) pod
    while [ $SECONDS -lt $end ]; do
        for pod in $(kube get pods -l job-name=millrace-provisioning --field-selector status.phase=Running -o name); do
            ! grep -q "$1" <<<"$(kube logs "$pod" 2>/dev/null)" || { echo "$pod" && return; }
        done
        sleep 1
    done
    false
}

# One installation without --wait gives a secured cluster with its resources. The pods have an ID such as OpenShift assigns.
step_provision() {
    local password=secret-$RANDOM$RANDOM before helm pod i
    local upgrade=(helm upgrade millrace "$CHART" -n provisioned --timeout 15m --reuse-values --hide-notes)
    create_namespace provisioned
    create_claim delivered
    chown 1000680000 "$WORK/delivered"
    kube create secret generic shop --from-literal="password=$password"
    cat >"$WORK/values.yaml" <<'EOF'
runAsUser: 1000680000
settings: {delivery.places: /mnt/delivered}
extraVolumes: [{name: delivered, persistentVolumeClaim: {claimName: delivered}}]
extraVolumeMounts: [{name: delivered, mountPath: /mnt/delivered}]
quotas: {users: {shop: {write: 5MiB/s}}}
provisioning:
  secrets: [shop]
  files:
    shop.millrace: |
      topic create orders --partitions 3
      user create shop
      user password set shop ./secrets/shop/password
      acl create --principal shop --operation Read,Write --topic orders
      queue create billing --stream orders --from oldest
      delivery create archive --stream orders --bucket archive --from oldest --freshness 1s
EOF
    local install=(helm install millrace "$CHART" -n "$namespace" --timeout 15m "${SMALL[@]}" -f "$WORK/values.yaml" --hide-notes)
    kubectl annotate storageclass local storageclass.kubernetes.io/is-default-class-
    expect "the message without a default storage class" \
        "$("${install[@]}" 2>&1 | grep -o 'set storage.className.*')" "set storage.className to one of: local"
    kubectl annotate storageclass local storageclass.kubernetes.io/is-default-class=true
    "${install[@]}"

    echo "-- a client uses the resources (after $SECONDS s)"
    kube create -f - <<EOF
apiVersion: v1
kind: Pod
metadata: {name: client, labels: {millrace.io/client: "true"}}
spec:
  restartPolicy: Never
  securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: client
      image: $IMAGE:tools
      command: [java, -Xmx256m, -XX:+UseSerialGC, -XX:TieredStopAtLevel=1, -cp, "/load:/opt/millrace/app/*:/opt/millrace/lib/*",
        io.millrace.deploy.ProvisionedClient, "millrace.$namespace.svc:9092", /tls/ca.crt, shop, orders]
      env: [{name: PASSWORD, valueFrom: {secretKeyRef: {name: shop, key: password}}}]
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumeMounts: [{name: tls, mountPath: /tls}]
  volumes: [{name: tls, secret: {secretName: millrace-tls, items: [{key: ca.crt, path: ca.crt}]}}]
EOF
    kube wait --for='jsonpath={.status.containerStatuses[0].state.terminated}' pod/client --timeout=5m
    expect "the client's record" "$(kube logs client | grep '^client:')" 'client: read {"id": 7}'
    expect "the queue's message" "$(millrace queue receive billing --delete | grep -o '{.*}')" '{"id": 7}'
    local end=$((SECONDS + 120))
    until grep -rqF '{"id": 7}' "$WORK/delivered/archive"; do
        [ $SECONDS -lt $end ]
        sleep 2
    done

    echo "-- a second run changes nothing (after $SECONDS s)"
    before=$(resources)
    "${upgrade[@]}"
    expect "the resources" "$(resources)" "$before"

    echo "-- a mistake fails the release before any change (after $SECONDS s)"
    printf 'topic create first\nuser password set shop %s\n' "$password" >"$WORK/more"
    "${upgrade[@]}" --set-file "provisioning.files.more\.millrace=$WORK/more" >"$WORK/logs/mistake.log" 2>&1 && false
    expect "the mistakes that Helm shows" "$(grep -o 'more.millrace:[0-9]*' "$WORK/logs/mistake.log")" more.millrace:2
    expect "the resources" "$(resources)" "$before"

    echo "-- an interrupted run completes (after $SECONDS s)"
    for i in {1..30}; do echo "queue create more-$i --sqs"; done >"$WORK/more"
    "${upgrade[@]}" --set-file "provisioning.files.more\.millrace=$WORK/more" &
    helm=$!
    pod=$(await_provisioning 'more.millrace:2:')
    kube logs --follow "$pod" >"$WORK/logs/interrupted.log" &
    kube delete "$pod" --grace-period=1
    wait $! $helm
    expect "the end of the interrupted run" "$(grep -o 'more.millrace:1:\|^Ran .*' "$WORK/logs/interrupted.log")" more.millrace:1:
    expect "the new queues" "$(millrace queue list | grep -c '^more-')" 30
    expect "logs with the password" "$(grep -rl "$password" "$WORK/logs" "$WORK"/machine-*/log)" ""
    uninstall
    namespace=millrace
}

step_load() {
    kube create -f - <<EOF
apiVersion: v1
kind: Pod
metadata: {name: load, labels: {millrace.io/client: "true"}}
spec:
  restartPolicy: Never
  securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: load
      image: $IMAGE:tools
      command: [java, -Xmx256m, -XX:+UseSerialGC, -XX:TieredStopAtLevel=1, -cp, "/load:/opt/millrace/app/*:/opt/millrace/lib/*",
        io.millrace.deploy.UpgradeLoad, $namespace, /tls/ca.crt, /tmp/stop]
      env:
        - {name: MILLRACE_ACCESS_KEY_ID, valueFrom: {secretKeyRef: {name: millrace-access-key, key: access-key-id}}}
        - {name: MILLRACE_SECRET_ACCESS_KEY, valueFrom: {secretKeyRef: {name: millrace-access-key, key: secret-access-key}}}
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumeMounts: [{name: tls, mountPath: /tls}]
  volumes: [{name: tls, secret: {secretName: millrace-tls, items: [{key: ca.crt, path: ca.crt}]}}]
EOF
    await_load "every protocol has written"
}

# The extra node joins the zone of millrace-0, so it shares its replica groups with the server that is replaced first.
step_grow() {
    local zone free
    zone=$(millrace node list | awk '$1 == "millrace-0" {print $2}')
    free=$(kubectl get nodes -o name | grep -vF "$(kube get pods -l app.kubernetes.io/name=millrace --no-headers -o custom-columns=:spec.nodeName)")
    kubectl label "$free" --overwrite "topology.kubernetes.io/zone=$zone"
    upgrade "${WAIT[@]}" --set nodes.replicas=1
    expect "the zones of the servers and the extra node" \
        "$(millrace node list | awk '/^millrace-/ {print ($1 ~ /node/ ? "node-" : "") $2}' | sort | xargs)" "a b c node-$zone"
}

# Kubernetes rolls the servers and the extra node at the same time, so their stop hooks must take turns.
step_upgrade() {
    local pod
    for pod in millrace-{0,1,2,node-0}; do
        kube logs --follow "$pod" -c millrace >"$WORK/logs/$pod-old.log" &
    done
    upgrade "${WAIT[@]}" --set image.tag=new
    expect "the image, readiness and restarts of the pods" "$(kube get pods -l app.kubernetes.io/name=millrace --no-headers \
        -o 'custom-columns=:spec.containers[0].image,:status.containerStatuses[0].ready,:status.containerStatuses[0].restartCount' |
        uniq -c | xargs)" "4 $IMAGE:new true 0"
    expect "failed stop hooks" "$(kube get events --field-selector reason=FailedPreStopHook --no-headers 2>/dev/null)" ""
}

# Prints the servers and extra nodes that match a condition on their fields: $2 ready, $3 deletion time, $4 image, $5 restarts.
pods() {
    kube get pods -l app.kubernetes.io/name=millrace --no-headers -o "custom-columns=:metadata.name,:status.containerStatuses[0].ready,\
:metadata.deletionTimestamp,:spec.containers[0].image,:status.containerStatuses[0].restartCount" | awk "$1 {print \$1}" | xargs
}

# The entry point of the tools image rejects the arguments of a server, and exits.
break_server() {
    kube set image pod/millrace-0 "millrace=$IMAGE:tools"
    kube wait --for='jsonpath={.status.containerStatuses[0].state.waiting.reason}=CrashLoopBackOff' pod/millrace-0 --timeout=5m
}

# Writes to every shard again and again, for longer than a stop hook that gives up and the shutdown after it would take.
expect_writes() {
    local end=$((SECONDS + 200))
    while [ $SECONDS -lt $end ]; do
        seq 200 | timeout 60 kubectl -n "$namespace" exec -i millrace-1 -c millrace -- millrace put probe --quiet --server-settings /dev/null >/dev/null ||
            expect "writes, while these pods are not ready: $(pods '$2 != "true"')" failed acknowledged
        sleep 15
    done
}

await_rollout() {
    kube rollout status statefulset/millrace --timeout=15m
    kube rollout status statefulset/millrace-node --timeout=15m
    expect "the pods that are not ready, or are stopping" "$(pods '$2 != "true" || $3 != "<none>"')" ""
}

# An upgrade waits for a server that is down, and repairs it when its pod is deleted.
step_down() {
    local step=down-$RANDOM
    millrace stream create probe --shards 24 --if-not-exists
    break_server
    upgrade --set "podAnnotations.step=$step"
    kube wait --for='jsonpath={.metadata.deletionTimestamp}' pod/millrace-2
    expect_writes
    expect "the servers that wait to stop" "$(pods '$1 !~ /node/ && $2 == "true" && $3 != "<none>"')" millrace-2
    kube delete pod millrace-0
    kube wait --for=create pod/millrace-0
    expect "the template of the repaired pod" "$(kube get pod millrace-0 -o 'jsonpath={.metadata.annotations.step}')" "$step"
    await_rollout
}

# Both StatefulSets delete a pod, but only one stops. A rollback repairs it.
step_broken() {
    millrace stream create probe --shards 24 --if-not-exists
    upgrade --set image.tag=tools
    expect_writes
    expect "the pods that cannot start" "$(pods '$4 ~ /tools/ && $5 > 0' | wc -w)" 1
    expect "the pods that wait to stop" "$(pods '$2 == "true" && $3 != "<none>"' | wc -w)" 1
    helm rollback millrace -n "$namespace" "${WAIT[@]}"
    await_rollout
}

# The pods of 0.2.0 give up waiting, so the chart must reject these upgrades before it deletes one.
step_upgrade_earlier() {
    local before
    before=$(kube get statefulsets -o 'jsonpath={.items[*].metadata.generation}')
    expect "a broken image" "$(upgrade --set image.tag=tools 2>&1 | grep -o -m1 'pre-upgrade hooks failed')" "pre-upgrade hooks failed"
    expect "a bad setting" "$(upgrade --set 'settings.limits\.profile=huge' 2>&1 | grep -o -m1 huge)" huge
    break_server
    expect "a server that is down" "$(upgrade 2>&1 | grep -o -m1 'not ready: [^.]*')" "not ready: millrace-0"
    expect "the StatefulSets" "$(kube get statefulsets -o 'jsonpath={.items[*].metadata.generation}')" "$before"
    kube delete pod millrace-0
    kube wait --for=create pod/millrace-0
    kube wait --for=condition=Ready pod/millrace-0 --timeout=5m
    upgrade "${WAIT[@]}"
    await_rollout
}

step_shrink() {
    deploy/k8s/drain-nodes.sh "$namespace" 0 | tee "$WORK/logs/drain-nodes.log"
    upgrade "${WAIT[@]}" --set nodes.replicas=0
    kube wait --for=delete pod/millrace-node-0 --timeout=5m
    bash -ec "$(grep '^  kubectl' "$WORK/logs/drain-nodes.log")"
    expect "the nodes" "$(millrace node list | awk '/^millrace-/ {print $1}' | xargs)" "millrace-0 millrace-1 millrace-2"
}

step_verify() {
    kube exec load -- sh -c ': > /tmp/stop'
    await_load "no acknowledged record was lost"
    kube logs load | tee "$WORK/logs/load.log" | grep '^load:'
}

step_restore() {
    local before
    before=$(millrace get grpc --output raw --quiet | sort | cksum)
    kube create job backup --from=cronjob/millrace-backup
    kube wait --for=condition=Complete job/backup --timeout=5m
    helm uninstall millrace -n "$namespace"

    create_namespace restored
    create_claim backups
    helm install millrace "$CHART" -n "$namespace" "${WAIT[@]}" "${SMALL[@]}" --set restore.from=test,restore.existingClaim=backups --hide-notes
    expect "the restored records" "$(millrace get grpc --output raw --quiet | sort | cksum)" "$before"
    uninstall
    # The stop hooks of the first cluster have given up by themselves.
    kubectl -n millrace wait --for=delete pods -l app.kubernetes.io/name=millrace --timeout=5m
}

# The first commands of the manual.
step_dev() {
    create_namespace dev
    helm install millrace "$CHART" -n "$namespace" "${WAIT[@]}" -f "$CHART/values-dev.yaml" "${SMALL[@]}" --hide-notes
    step_test
}

trap '[ $BASH_SUBSHELL -ne 0 ] || kubectl get events,pods -A -o wide >"$WORK/logs/objects.log"' ERR
[ $# -ne 0 ] || set -- install test load grow upgrade down broken shrink verify restore dev
for step; do
    echo "== $step (after $SECONDS s)"
    "step_$step"
done
echo "== passed after $SECONDS s"
