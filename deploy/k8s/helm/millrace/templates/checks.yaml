{{- /* Rejects the combinations of values that the schema cannot explain. This file renders nothing. */}}
{{- $v := .Values }}
{{- if ne (eq $v.tls.source "certManager") (hasKey $v.tls.issuerRef "name") }}
{{- fail "tls.source=certManager and tls.issuerRef.name belong together; set both or neither" }}
{{- end }}
{{- if and (eq $v.tls.source "secret") $v.tls.dnsNames }}
{{- fail "tls.dnsNames has no effect with tls.source=secret; put the names into your certificate" }}
{{- end }}
{{- if eq (include "millrace.text" (get ($v.settings | default dict) "cluster.replication-factor")) "1" }}
{{- if gt ($v.terminationGracePeriodSeconds | default 604800 | int64) 3600 }}
{{- fail "with cluster.replication-factor=1, the cluster never allows a pod to stop, so each would wait for all of terminationGracePeriodSeconds; set that to at most 3600, for example 180, or remove the setting" }}
{{- end }}
{{- end }}
{{- if and $v.accessKey.existingSecret (not $v.accessKey.enabled) }}
{{- fail "accessKey.existingSecret requires accessKey.enabled=true" }}
{{- end }}
{{- if and $v.loadBalancer.enabled (not (and $v.authentication $v.tls.required)) }}
{{- fail "loadBalancer.enabled exposes the cluster, so it requires authentication=true and tls.required=true" }}
{{- end }}
{{- if and (not $v.kafka.enabled) (ne $v.kafka.external "none") }}
{{- fail (printf "kafka.external is %s, which requires kafka.enabled=true; otherwise, set kafka.external=none" $v.kafka.external) }}
{{- end }}
{{- if and $v.loadBalancer.sourceRanges (or (not $v.loadBalancer.enabled) (eq (toString $v.loadBalancer.type) "NodePort")) }}
{{- fail "loadBalancer.sourceRanges has no effect without loadBalancer.enabled=true and loadBalancer.type=LoadBalancer" }}
{{- end }}
{{- if and $v.kafka.sourceRanges (ne $v.kafka.external "loadBalancer") }}
{{- fail "kafka.sourceRanges has no effect without kafka.external=loadBalancer" }}
{{- end }}
{{- if and (eq $v.kafka.external "nodePort") (gt (include "millrace.nodeCount" . | int) 10) }}
{{- fail "kafka.external=nodePort has ports for ten extra nodes; lower nodes.replicas, or use kafka.external=loadBalancer" }}
{{- end }}
{{- if include "millrace.kafkaServices" . }}
{{- if not $v.kafka.domain }}
{{- fail (printf "kafka.external=%s requires kafka.domain, such as kafka.example.com" $v.kafka.external) }}
{{- end }}
{{- $plaintext := or (not $v.tls.required) (eq (toString (get $v.settings "kafka.plaintext")) "true") }}
{{- if or (not $v.authentication) (and $plaintext (not $v.tls.externalSecretName)) }}
{{- fail (printf "kafka.external=%s exposes the cluster, so it requires authentication=true and TLS" $v.kafka.external) }}
{{- end }}
{{- else if or $v.kafka.domain $v.kafka.annotations $v.kafka.bootstrapService }}
{{- fail "kafka.domain, kafka.annotations and kafka.bootstrapService have no effect unless kafka.external is loadBalancer or nodePort" }}
{{- end }}
{{- with $v.tier }}
{{- if and .place .existingClaim }}
{{- fail "tier.place and tier.existingClaim exclude each other; set only one" }}
{{- else if and .localRetention (not (or .place .existingClaim)) }}
{{- fail "tier.localRetention has no effect without tier.place or tier.existingClaim" }}
{{- end }}
{{- end }}
{{- range $name, $mirror := $v.mirrors }}
{{- if and $mirror.caSecret (not (dig "tls" true $mirror)) }}
{{- fail (printf "mirrors.%s.caSecret has no effect with tls=false; remove one of them" $name) }}
{{- end }}
{{- end }}
{{- if ne (empty $v.backup.schedule) (empty $v.backup.to) }}
{{- fail "backup.schedule and backup.to belong together; set both or neither" }}
{{- end }}
{{- if and $v.backup.incremental $v.backup.existingClaim }}
{{-   fail "backup.incremental is only for a bucket; remove it, because the backups on a volume already share files" }}
{{- end }}
{{- if and $v.backup.withTier $v.backup.withoutTier }}
{{-   fail "backup.withTier contradicts backup.withoutTier; remove backup.withTier" }}
{{- end }}
{{- if and $v.backup.withoutTier (not (or ($v.tier).place ($v.tier).existingClaim (hasKey $v.settings "tier.place"))) }}
{{-   fail "backup.withoutTier has no effect without tier.place or tier.existingClaim" }}
{{- end }}
{{- if and ($v.backup.serviceAccount).annotations (not $v.backup.serviceAccount.enabled) }}
{{-   fail "backup.serviceAccount.annotations has no effect without backup.serviceAccount.enabled=true" }}
{{- end }}
{{- range $key, $_ := $v.podLabels }}
{{- if has $key (list "app.kubernetes.io/name" "app.kubernetes.io/component" "millrace.io/client") }}
{{-   fail (printf "podLabels: the chart controls '%s'; remove it" $key) }}
{{- end }}
{{- end }}
{{- range $key, $place := dict "backup.to" $v.backup.to "restore.from" $v.restore.from }}
{{- $section := splitList "." $key | first }}
{{- $options := get $v $section }}
{{- if not $place }}
{{- if or $options.existingClaim $options.envSecret $options.nodeMap $options.acceptMissingRecords $options.gap $options.keep $options.incremental $options.withoutTier ($options.serviceAccount).enabled }}
{{- fail (printf "the values in '%s' have no effect without %s" $section $key) }}
{{- end }}
{{- else if eq (contains "://" $place) (not (empty $options.existingClaim)) }}
{{- fail (printf "%s is '%s'; give either s3://BUCKET/PREFIX or azure://ACCOUNT/CONTAINER/PREFIX, or a directory together with %s.existingClaim" $key $place $section) }}
{{- else if has ".." (splitList "/" $place) }}
{{- fail (printf "%s is '%s'; give a path without '..'" $key $place) }}
{{- end }}
{{- end }}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace "millrace" }}
{{- with $v.restore.from }}
{{- if and (eq (clean .) (clean $v.backup.to)) (eq $v.restore.existingClaim $v.backup.existingClaim) }}
{{- fail (printf "backup.to and restore.from are both '%s'; a restored cluster has a new ID, so back it up to a new location" .) }}
{{- end }}
{{- if and $.Release.IsInstall (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace "data-millrace-0") }}
{{- fail "restore.from requires new volumes, but the claim data-millrace-0 exists; the old claims may hold records that the backup lacks, so keep them and use another namespace" }}
{{- end }}
{{- if and $live (ne . (dig "metadata" "annotations" "millrace.io/restored-from" "" $live)) }}
{{- fail "restore.from works only with helm install; install a new release in another namespace" }}
{{- end }}
{{- end }}
{{- /* The claims would wait forever. With zones.source=pod, the installer may lack the permission to look. */}}
{{- if and (not $live) (not $v.storage.className) (eq $v.zones.source "machine") }}
{{- $classes := list }}
{{- $binds := lookup "v1" "PersistentVolumeClaim" .Release.Namespace "data-millrace-0" }}
{{- range (lookup "storage.k8s.io/v1" "StorageClass" "" "").items }}
{{- $classes = append $classes .metadata.name }}
{{- $marks := .metadata.annotations | default dict }}
{{- $binds = or $binds (has "true" (values (pick $marks "storageclass.kubernetes.io/is-default-class" "storageclass.beta.kubernetes.io/is-default-class"))) }}
{{- end }}
{{- if and $classes (not $binds) }}
{{- range (lookup "v1" "PersistentVolume" "" "").items }}
{{- $binds = or $binds (and (not .spec.storageClassName) (eq (dig "status" "phase" "" .) "Available")) }}
{{- end }}
{{- if not $binds }}
{{- fail (printf "this Kubernetes cluster has no default storage class; set storage.className to one of: %s" (join ", " $classes)) }}
{{- end }}
{{- end }}
{{- end }}
{{- if $live }}
{{- $claim := (first $live.spec.volumeClaimTemplates).spec }}
{{- $size := $claim.resources.requests.storage }}
{{- /* Kubernetes normalizes sizes, so only whole numbers in the same unit can be compared. */}}
{{- if and (ne $size $v.storage.size) (eq (regexReplaceAll "^[0-9]+" $size "") (regexReplaceAll "^[0-9]+" $v.storage.size "")) }}
{{- fail (printf "storage.size is %s, but Kubernetes cannot change it in a StatefulSet; keep %s, and enlarge the volume claims themselves" $v.storage.size $size) }}
{{- end }}
{{- $class := $claim.storageClassName | default "" }}
{{- if ne $class $v.storage.className }}
{{- fail (printf "storage.className is '%s', but Kubernetes cannot change it; keep '%s'" $v.storage.className $class) }}
{{- end }}
{{- end }}
