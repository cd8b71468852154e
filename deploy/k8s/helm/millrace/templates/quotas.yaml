{{- $quotas := dict }}
{{- with (.Values.quotas).default }}
{{- $_ := set $quotas "--default" . }}
{{- end }}
{{- range $user, $limits := (.Values.quotas).users }}
{{- if $limits }}
{{- $_ := set $quotas $user $limits }}
{{- end }}
{{- end }}
{{- if $quotas }}
apiVersion: batch/v1
kind: Job
metadata:
  name: millrace-quotas
  {{- include "millrace.metadata" . | nindent 2 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  # Without --wait, Helm starts the job before the servers are ready.
  backoffLimit: 6
  template:
    metadata:
      labels:
        app.kubernetes.io/name: millrace-quotas
        millrace.io/client: "true"
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "millrace.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: quotas
          {{- include "millrace.container" . | nindent 10 }}
          command:
            - sh
            - -ec
            - |
              run() { millrace "$@" --timeout 1m{{ if .Values.tls.required }} --tls --tls-ca /etc/millrace/tls/ca.crt{{ end }}; }
              {{- range $user, $limits := $quotas }}
              run quota set {{ squote $user }}{{ range $limit, $value := $limits }} --{{ $limit }} {{ include "millrace.text" $value }}{{ end }}
              {{- end }}
          env:
            {{- include "millrace.clientEnvironment" . | nindent 12 }}
          resources:
            requests: {cpu: 100m, memory: 512Mi}
            limits: {memory: 512Mi}
          volumeMounts:
            {{- include "millrace.clientMounts" . | nindent 12 }}
      volumes:
        {{- include "millrace.clientVolumes" . | nindent 8 }}
{{- end }}
