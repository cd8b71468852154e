{{- $files := deepCopy ((.Values.provisioning).files | default dict) }}
{{- $secrets := (.Values.provisioning).secrets | default list }}
{{- $hasCommands := false }}
{{- range $name, $_ := $files }}
{{- $hasCommands = or $hasCommands (hasSuffix ".millrace" (lower $name)) }}
{{- if has $name (list "secrets" "values-quotas.millrace") }}
{{- fail (printf "provisioning.files: the chart uses the name '%s'; choose another" $name) }}
{{- end }}
{{- end }}
{{- if and (or $files $secrets) (not $hasCommands) }}
{{- fail "the values in 'provisioning' have no effect without a file in provisioning.files whose name ends in .millrace" }}
{{- end }}
{{- $quotas := dict }}
{{- with (.Values.quotas).default }}
{{- $_ := set $quotas "--default" . }}
{{- end }}
{{- range $user, $limits := (.Values.quotas).users }}
{{- if $limits }}
{{- $_ := set $quotas $user $limits }}
{{- end }}
{{- end }}
{{- $lines := list }}
{{- range $user, $limits := $quotas }}
{{- $line := printf "quota set %s" (squote $user) }}
{{- range $limit, $value := $limits }}
{{- $line = printf "%s --%s %s" $line $limit (include "millrace.text" $value) }}
{{- end }}
{{- $lines = append $lines $line }}
{{- end }}
{{- with $lines }}
{{- $_ := set $files "values-quotas.millrace" (join "\n" .) }}
{{- end }}
{{- if $files }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: millrace-provisioning
  {{- include "millrace.metadata" . | nindent 2 }}
{{- /* YAML cannot hold a file in another encoding than UTF-8, and such a file does not survive JSON either. */}}
{{- $binary := dict }}
data:
  {{- range $name, $content := $files }}
  {{- if eq $content (list $content | toJson | fromJsonArray | first) }}
  {{ quote $name }}: {{ quote $content }}
  {{- else }}
  {{- $_ := set $binary $name (b64enc $content) }}
  {{- end }}
  {{- end }}
{{- with $binary }}
binaryData: {{ toJson . }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: millrace-provisioning
  {{- include "millrace.metadata" . | nindent 2 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    # The log of a job that has succeeded may have warnings.
    helm.sh/hook-delete-policy: before-hook-creation
    helm.sh/hook-output-log-policy: hook-failed
spec:
  # A cluster that has just started may reject a line that it accepts soon afterward.
  backoffLimit: 2
  activeDeadlineSeconds: 1800
  ttlSecondsAfterFinished: 86400
  podFailurePolicy:
    rules:
      - action: Ignore
        onPodConditions: [{type: DisruptionTarget, status: "True"}]
      # No server responds. Without --wait, Helm starts the job before the servers are ready.
      - action: Ignore
        onExitCodes: {operator: In, values: [3]}
      # The files have a mistake.
      - action: FailJob
        onExitCodes: {operator: In, values: [2]}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: millrace-provisioning
        millrace.io/client: "true"
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "millrace.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: run
          {{- include "millrace.container" . | nindent 10 }}
          command: [millrace, run, /etc/millrace/provisioning, --timeout, 1m
            {{- if .Values.tls.required }}, --tls, --tls-ca, /etc/millrace/tls/ca.crt{{ end }}]
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            {{- include "millrace.clientEnvironment" . | nindent 12 }}
          resources:
            requests: {cpu: 100m, memory: 512Mi}
            limits: {memory: 512Mi}
          volumeMounts:
            {{- include "millrace.clientMounts" . | nindent 12 }}
            - name: files
              mountPath: /etc/millrace/provisioning
              readOnly: true
            {{- range $i, $name := $secrets }}
            - name: secret-{{ $i }}
              mountPath: /etc/millrace/provisioning/secrets/{{ $name }}
              readOnly: true
            {{- end }}
      volumes:
        {{- include "millrace.clientVolumes" . | nindent 8 }}
        - name: files
          configMap:
            name: millrace-provisioning
        {{- range $i, $name := $secrets }}
        - name: secret-{{ $i }}
          secret:
            secretName: {{ quote $name }}
            defaultMode: 288
        {{- end }}
{{- end }}
