{{- /* An existing secret is reused. Like the volumes, the secrets outlive helm uninstall, because the data needs them. */}}
{{- if not .Values.clusterSecret.existingSecret }}
{{- $old := dig "data" dict (lookup "v1" "Secret" .Release.Namespace "millrace") }}
apiVersion: v1
kind: Secret
metadata:
  name: millrace
  {{- include "millrace.metadata" . | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
{{- /* A tool that only renders the chart makes a new value each time, which cannot open what the old one has sealed. */}}
immutable: true
data:
  cluster-secret: {{ get $old "cluster-secret" | default (randAlphaNum 48 | b64enc) | quote }}
{{- end }}
{{- if and .Values.accessKey.enabled (not .Values.accessKey.existingSecret) }}
{{- $old := dig "data" dict (lookup "v1" "Secret" .Release.Namespace "millrace-access-key") }}
---
apiVersion: v1
kind: Secret
metadata:
  name: millrace-access-key
  {{- include "millrace.metadata" . | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
data:
  access-key-id: {{ get $old "access-key-id" | default (printf "HELM%s" (randAlpha 16 | upper) | b64enc) | quote }}
  secret-access-key: {{ get $old "secret-access-key" | default (randAlphaNum 40 | b64enc) | quote }}
{{- end }}
