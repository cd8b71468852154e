{{- define "millrace.metadata" -}}
namespace: {{ .Release.Namespace }}
labels:
  app.kubernetes.io/name: millrace
{{- end }}

{{/* With --reuse-values, a release of an earlier chart lacks the newer values. */}}
{{- define "millrace.clusterDomain" -}}
{{ .Values.clusterDomain | default "cluster.local" }}
{{- end }}

{{/* Not empty if clients outside Kubernetes reach each pod through a service. */}}
{{- define "millrace.kafkaServices" -}}
{{ if has .Values.kafka.external (list "loadBalancer" "nodePort") }}true{{ end }}
{{- end }}

{{- define "millrace.domain" -}}
millrace.{{ .Release.Namespace }}.svc.{{ include "millrace.clusterDomain" . }}
{{- end }}

{{/* The gRPC addresses of the three servers. */}}
{{- define "millrace.endpoints" -}}
{{- range $i := until 3 }}{{ if $i }},{{ end }}millrace-{{ $i }}.{{ include "millrace.domain" $ }}:7400{{ end }}
{{- end }}

{{- define "millrace.dnsNames" -}}
{{- $names := list (printf "*.%s" (include "millrace.domain" .)) "localhost" }}
{{- range $service := list "millrace" "millrace-kinesis" "millrace-console" "millrace-registry" }}
{{- $short := printf "%s.%s" $service $.Release.Namespace }}
{{- $names = concat $names (list $service $short (printf "%s.svc" $short) (printf "%s.svc.%s" $short (include "millrace.clusterDomain" $))) }}
{{- end }}
{{- with .Values.kafka.domain }}
{{- $names = append $names (printf "*.%s" .) }}
{{- end }}
{{- concat $names .Values.tls.dnsNames | uniq | toJson }}
{{- end }}

{{/* The number of extra nodes after this release. */}}
{{- define "millrace.nodeCount" -}}
{{- $current := dig "spec" "replicas" 0 (lookup "apps/v1" "StatefulSet" .Release.Namespace "millrace-node") }}
{{- ternary $current .Values.nodes.replicas (kindIs "invalid" .Values.nodes.replicas) | int }}
{{- end }}

{{- define "millrace.accessKeySecret" -}}
{{ .Values.accessKey.existingSecret | default "millrace-access-key" }}
{{- end }}

{{/* A value as text. Helm reads numbers as floating point, and would print 1000000 as 1e+06. */}}
{{- define "millrace.text" -}}
{{- if kindIs "slice" . }}{{ join "," . }}{{ else if kindIs "float64" . }}{{ int64 . }}{{ else }}{{ . }}{{ end }}
{{- end }}

{{/* The location of backups as a container sees it. */}}
{{- define "millrace.place" -}}
{{- if contains "://" . }}{{ . }}{{ else }}{{ printf "/mnt/backups/%s" . | clean }}{{ end }}
{{- end }}

{{/* The fields that the servers and all jobs have in common. The argument has "Values", and may name an "account". */}}
{{- define "millrace.pod" -}}
serviceAccountName: {{ .account | default "millrace" }}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  {{- $user := include "millrace.text" (.Values.runAsUser | default 10001) }}
  {{- if ne $user "platform" }}
  runAsUser: {{ $user }}
  runAsGroup: {{ $user }}
  fsGroup: {{ $user }}
  {{- end }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- end }}

{{- define "millrace.container" -}}
image: "{{ .Values.image.repository }}:{{ include "millrace.text" .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
{{- end }}

{{/* The argument is a list of secret names, in which empty ones are ignored. */}}
{{- define "millrace.envFrom" -}}
{{- with compact . -}}
envFrom:
  {{- range . }}
  - secretRef:
      name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "millrace.mounts" -}}
- name: data
  mountPath: /var/lib/millrace
- name: tmp
  mountPath: /tmp
- name: kubernetes-ca
  mountPath: /var/run/secrets/kubernetes.io/serviceaccount
  readOnly: true
- name: tls
  mountPath: /etc/millrace/tls
  readOnly: true
{{- if .Values.tls.externalSecretName }}
- name: external-tls
  mountPath: /etc/millrace/external-tls
  readOnly: true
{{- end }}
{{- if (.Values.tier).existingClaim }}
- name: tier
  mountPath: /mnt/tier
{{- end }}
{{- range .Values.extraVolumeMounts }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- define "millrace.volumes" -}}
- name: tmp
  emptyDir:
    sizeLimit: 256Mi
- name: kubernetes-ca
  configMap:
    name: kube-root-ca.crt
- name: tls
  secret:
    secretName: {{ quote .Values.tls.secretName }}
    defaultMode: 288
    {{- if eq .Values.tls.source "generated" }}
    {{- /* The key of the authority stays out of the pods. */}}
    items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}, {key: ca.crt, path: ca.crt}]
    {{- end }}
{{- with .Values.tls.externalSecretName }}
- name: external-tls
  secret:
    secretName: {{ quote . }}
    defaultMode: 288
{{- end }}
{{- with (.Values.tier).existingClaim }}
- name: tier
  persistentVolumeClaim:
    claimName: {{ quote . }}
{{- end }}
{{- range .Values.extraVolumes }}
- {{ toJson . }}
{{- end }}
{{- end }}
