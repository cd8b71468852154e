{{/* The parts of a pod that runs the command line as an administrator of this cluster. */}}
{{- define "millrace.clientEnvironment" -}}
- name: MILLRACE_ENDPOINT
  value: {{ include "millrace.endpoints" . }}
{{- if .Values.accessKey.enabled }}
- name: MILLRACE_ACCESS_KEY_ID
  valueFrom:
    secretKeyRef:
      name: {{ include "millrace.accessKeySecret" . | quote }}
      key: access-key-id
- name: MILLRACE_SECRET_ACCESS_KEY
  valueFrom:
    secretKeyRef:
      name: {{ include "millrace.accessKeySecret" . | quote }}
      key: secret-access-key
{{- else if .Values.authentication }}
- name: MILLRACE_CLUSTER_SECRET
  valueFrom:
    secretKeyRef:
      name: {{ .Values.clusterSecret.existingSecret | default "millrace" | quote }}
      key: cluster-secret
{{- end }}
{{- end }}

{{- define "millrace.clientMounts" -}}
- name: tmp
  mountPath: /tmp
{{- if .Values.tls.required }}
- name: tls
  mountPath: /etc/millrace/tls
  readOnly: true
{{- end }}
{{- end }}

{{- define "millrace.clientVolumes" -}}
- name: tmp
  emptyDir: {}
{{- if .Values.tls.required }}
- name: tls
  secret:
    secretName: {{ quote .Values.tls.secretName }}
    items: [{key: ca.crt, path: ca.crt}]
{{- end }}
{{- end }}
