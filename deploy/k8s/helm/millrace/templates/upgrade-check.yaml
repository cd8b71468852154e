{{- /* The pods of 0.2.0 stop after two minutes even if the cluster needs them, so an upgrade must be safe before it deletes one. */}}
{{- $ready := list }}
{{- $down := list }}
{{- $hasNodes := false }}
{{- $earlierHook := `"--wait-timeout","120s"` }}
{{- /* Later upgrades need no permission to list pods. */}}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace "millrace" }}
{{- if and .Release.IsUpgrade (not .Values.skipUpgradeChecks) (contains $earlierHook (toJson (dig "spec" "template" dict $live))) }}
{{- range (lookup "v1" "Pod" .Release.Namespace "").items }}
{{- if and (eq (dig "metadata" "labels" "app.kubernetes.io/name" "" .) "millrace") (contains $earlierHook (toJson .spec.containers)) }}
{{- $isReady := false }}
{{- range .status.conditions }}
{{- $isReady = or $isReady (and (eq .type "Ready") (eq .status "True")) }}
{{- end }}
{{- if and $isReady (not .metadata.deletionTimestamp) }}
{{- $ready = append $ready .metadata.name }}
{{- $hasNodes = or $hasNodes (hasPrefix "millrace-node-" .metadata.name) }}
{{- else }}
{{- $down = append $down .metadata.name }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- if and $ready $down }}
{{- fail (printf "these pods are not ready: %s. The upgrade would stop another pod of the earlier chart after two minutes, and writes with it. Repair them first, or accept that with skipUpgradeChecks=true" (join ", " $down)) }}
{{- end }}
{{- /* Both StatefulSets roll at once, so an image or a setting that cannot start would stop two pods. */}}
{{- if $hasNodes }}
apiVersion: batch/v1
kind: Job
metadata:
  name: millrace-upgrade-check
  {{- include "millrace.metadata" . | nindent 2 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  # Ends the wait for an image that cannot be pulled.
  activeDeadlineSeconds: 240
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels:
        app.kubernetes.io/name: millrace-upgrade-check
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "millrace.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: check
          {{- include "millrace.container" . | nindent 10 }}
          args: [config, check, --config, /dev/null]
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - name: MILLRACE_NODE_ID
              value: millrace-0
            {{- include "millrace.environment" . | nindent 12 }}
          {{- include "millrace.envFrom" .Values.envSecrets | nindent 10 }}
          resources:
            requests: {cpu: 100m, memory: 512Mi}
            limits: {memory: 512Mi}
          volumeMounts:
            {{- include "millrace.mounts" . | nindent 12 }}
      volumes:
        {{- include "millrace.volumes" . | nindent 8 }}
        - name: data
          emptyDir: {}
{{- end }}
