{{/* The argument has the root context ("root"), and the set's "name", "component" and "replicas". */}}
{{- define "millrace.statefulSet" -}}
{{- $set := . }}
{{- with .root }}
{{- $zoned := eq .Values.zones.source "machine" }}
{{- $restores := and .Values.restore.from .Release.IsInstall }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $set.name }}
  namespace: {{ .Release.Namespace }}
  labels:
    app.kubernetes.io/name: millrace
    app.kubernetes.io/component: {{ $set.component }}
  {{- with .Values.restore.from }}
  annotations:
    millrace.io/restored-from: {{ quote . }}
  {{- end }}
spec:
  serviceName: millrace
  replicas: {{ $set.replicas }}
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      partition: 0
  selector:
    matchLabels:
      app.kubernetes.io/name: millrace
      app.kubernetes.io/component: {{ $set.component }}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: millrace
        app.kubernetes.io/component: {{ $set.component }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "millrace.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds | default 604800 | int64 }}
      {{- if $zoned }}
      topologySpreadConstraints:
        - topologyKey: {{ .Values.zones.label }}
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          # Servers and extra nodes are counted separately. Otherwise, two of the three controllers could share a zone.
          matchLabelKeys: [app.kubernetes.io/component]
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: millrace
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: millrace
      {{- end }}
      {{- if or $zoned $restores }}
      initContainers:
        {{- if $zoned }}
        - name: zone
          {{- include "millrace.container" . | nindent 10 }}
          command:
            - sh
            - -c
            - |
              if [ -n "$POD_ZONE" ]; then
                echo "node.zone: '$POD_ZONE'" > /etc/millrace/zone/millrace.yaml
              else
                exec java -Xmx64m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData -cp '/opt/millrace/app/*:/opt/millrace/lib/*' \
                  io.millrace.cli.server.KubernetesZone "$MACHINE" "$ZONE_LABEL" /var/run/secrets/zone /etc/millrace/zone/millrace.yaml
              fi
          env:
            - name: POD_ZONE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['{{ .Values.zones.label }}']
            - name: MACHINE
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            - name: ZONE_LABEL
              value: {{ .Values.zones.label }}
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
            limits:
              memory: 256Mi
          volumeMounts:
            - name: zone
              mountPath: /etc/millrace/zone
            - name: zone-token
              mountPath: /var/run/secrets/zone
              readOnly: true
        {{- end }}
        {{- if $restores }}
        - name: restore
          {{- include "millrace.container" . | nindent 10 }}
          command:
            - sh
            - -c
            - '[ -e /var/lib/millrace/restored ] || { millrace cluster restore "$@" && : > /var/lib/millrace/restored && sync; }'
            - restore
          args:
            - {{ printf "--from=%s" (include "millrace.place" .Values.restore.from) | quote }}
            {{- if .Values.restore.acceptMissingRecords }}
            - --accept-missing-records
            {{- end }}
            {{- with .Values.restore.gap }}
            - --gap={{ int64 . }}
            {{- end }}
            {{- range $old, $new := .Values.restore.nodeMap }}
            - {{ printf "--node-map=%s=%s" $old $new | quote }}
            {{- end }}
          env:
            {{- include "millrace.podEnvironment" $set | nindent 12 }}
          {{- include "millrace.envFrom" (append .Values.envSecrets .Values.restore.envSecret) | nindent 10 }}
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            {{- include "millrace.mounts" . | nindent 12 }}
            {{- if .Values.restore.existingClaim }}
            - name: backups
              mountPath: /mnt/backups
              readOnly: true
            {{- end }}
        {{- end }}
      {{- end }}
      containers:
        - name: millrace
          {{- include "millrace.container" . | nindent 10 }}
          args: [server{{ if $zoned }}, --config, /etc/millrace/zone/millrace.yaml{{ end }}]
          ports:
            - {name: grpc, containerPort: 7400}
            - {name: raft, containerPort: 7401}
            - {name: admin, containerPort: 7402}
            {{- if .Values.tls.required }}
            - {name: kinesis, containerPort: 4568}
            {{- else }}
            - {name: kinesis, containerPort: 4567}
            - {name: kinesis-tls, containerPort: 4568}
            {{- end }}
            {{- if .Values.console.enabled }}
            - {name: console, containerPort: 7405}
            {{- end }}
            {{- if .Values.kafka.enabled }}
            - {name: kafka, containerPort: 9092}
            {{- end }}
            {{- if (.Values.registry).enabled }}
            - {name: registry, containerPort: 8081}
            {{- end }}
            {{- if include "millrace.kafkaServices" . }}
            - {name: kafka-external, containerPort: 9094}
            {{- end }}
          env:
            {{- include "millrace.podEnvironment" $set | nindent 12 }}
          {{- include "millrace.envFrom" .Values.envSecrets | nindent 10 }}
          resources: {{ toJson .Values.resources }}
          startupProbe:
            httpGet: {path: /health/live, port: admin}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 60
            terminationGracePeriodSeconds: 180
          livenessProbe:
            httpGet: {path: /health/live, port: admin}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 180
          readinessProbe:
            httpGet: {path: /health/ready, port: admin}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - |
                    # Waits while the cluster objects to the stop and a server stays in service. If both this server and another
                    # are ready, an error is probably a slow election, and it takes 30 in a row to give up. Three of any other
                    # round mean that this server or the cluster is broken, or that the cluster is being deleted.
                    healthy() { JDK_JAVA_OPTIONS= millrace health "$@" >/dev/null 2>&1; } # Without the server's HTTP proxy.
                    patience=30
                    until answer=`millrace cluster can-stop --claim --wait --wait-timeout 40s --timeout 20s \
                        --endpoint localhost:7400 --server-settings /dev/null 2>&1`; do
                      cost=10
                      if healthy --live --admin millrace-ready:7402; then
                        case $answer in
                          *"not finished after"*) patience=30 cost=0 ;;
                          *) healthy --admin 127.0.0.1:7402 && cost=1 ;;
                        esac
                      fi
                      patience=$((patience - cost))
                      [ $patience -gt 0 ] || { echo "$answer"; exit 1; }
                    done
          volumeMounts:
            {{- include "millrace.mounts" . | nindent 12 }}
            {{- if $zoned }}
            - name: zone
              mountPath: /etc/millrace/zone
              readOnly: true
            {{- end }}
      volumes:
        {{- include "millrace.volumes" . | nindent 8 }}
        {{- if $zoned }}
        - name: zone
          emptyDir:
            sizeLimit: 1Mi
        - name: zone-token
          projected:
            sources:
              - serviceAccountToken:
                  path: token
                  expirationSeconds: 600
              - configMap:
                  name: kube-root-ca.crt
        {{- end }}
        {{- if and $restores .Values.restore.existingClaim }}
        - name: backups
          persistentVolumeClaim:
            claimName: {{ quote .Values.restore.existingClaim }}
            readOnly: true
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
{{- end }}
{{- end }}

{{- define "millrace.podEnvironment" -}}
- name: MILLRACE_NODE_ID
  valueFrom:
    fieldRef:
      fieldPath: metadata.name
{{- if eq .component "node" }}
- name: MILLRACE_ROLES
  value: node,gateway,delivery
{{- end }}
{{- if ne .root.Values.kafka.external "none" }}
- name: MILLRACE_KAFKA_EXTERNAL_PORT
  value: "9094"
{{- if and .root.Values.tls.externalSecretName (ne .root.Values.kafka.external "portForward") }}
- name: MILLRACE_KAFKA_EXTERNAL_CERTIFICATE
  value: /etc/millrace/external-tls/tls.crt
- name: MILLRACE_KAFKA_EXTERNAL_PRIVATE_KEY
  value: /etc/millrace/external-tls/tls.key
{{- end }}
{{- if ne .root.Values.kafka.external "loadBalancer" }}
- name: POD_INDEX
  valueFrom:
    fieldRef:
      fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
- name: MILLRACE_KAFKA_EXTERNAL_ADDRESS
{{- if eq .root.Values.kafka.external "portForward" }}
  value: localhost:{{ ternary "290" "1909" (eq .component "node") }}$(POD_INDEX)
{{- else }}
  value: $(MILLRACE_NODE_ID).{{ .root.Values.kafka.domain }}:{{ ternary "3010" "3009" (eq .component "node") }}$(POD_INDEX)
{{- end }}
{{- else }}
- name: MILLRACE_KAFKA_EXTERNAL_ADDRESS
  value: $(MILLRACE_NODE_ID).{{ .root.Values.kafka.domain }}:9094
{{- end }}
{{- end }}
{{ include "millrace.environment" .root }}
{{- end }}
