{{/* The settings of a server as environment variables. The caller sets MILLRACE_NODE_ID before them. */}}
{{- define "millrace.environment" -}}
- name: POD_NAMESPACE
  valueFrom:
    fieldRef:
      fieldPath: metadata.namespace
{{- if eq .Values.zones.source "pod" }}
- name: MILLRACE_NODE_ZONE
  valueFrom:
    fieldRef:
      fieldPath: metadata.name
{{- end }}
- name: MILLRACE_CLUSTER_SECRET
  valueFrom:
    secretKeyRef:
      name: {{ .Values.clusterSecret.existingSecret | default "millrace" | quote }}
      key: cluster-secret
{{- $domain := printf "millrace.$(POD_NAMESPACE).svc.%s" (include "millrace.clusterDomain" .) }}
{{- $controllers := list }}
{{- range until 3 }}
{{- $controllers = append $controllers (printf "millrace-%d@millrace-%d.%s:7400:7401" . . $domain) }}
{{- end }}
{{- $own := dict "listen.advertised-host" (printf "$(MILLRACE_NODE_ID).%s" $domain) "cluster.controllers" $controllers "gateway.tls-port" 4568 }}
{{- if .Values.tls.required }}
{{- $_ := set $own "tls.certificate" "/etc/millrace/tls/tls.crt" }}
{{- $_ := set $own "tls.private-key" "/etc/millrace/tls/tls.key" }}
{{- $_ := set $own "tls.trusted-certificates" "/etc/millrace/tls/ca.crt" }}
{{- $_ := set $own "gateway.port" "0" }}
{{- else }}
{{- $_ := set $own "gateway.certificate" "/etc/millrace/tls/tls.crt" }}
{{- $_ := set $own "gateway.private-key" "/etc/millrace/tls/tls.key" }}
{{- $_ := set $own "listen.insecure" "true" }}
{{- end }}
{{- if .Values.tls.externalSecretName }}
{{- $_ := set $own "gateway.certificate" "/etc/millrace/external-tls/tls.crt" }}
{{- $_ := set $own "gateway.private-key" "/etc/millrace/external-tls/tls.key" }}
{{- end }}
{{- if not .Values.authentication }}
{{- $_ := set $own "gateway.authentication" "none" }}
{{- $_ := set $own "security.authentication" "optional" }}
{{- end }}
{{- if .Values.console.enabled }}
{{- $_ := set $own "console.port" 7405 }}
{{- end }}
{{- if .Values.kafka.enabled }}
{{- $_ := set $own "kafka.port" 9092 }}
{{- end }}
{{- if (.Values.registry).enabled }}
{{- $_ := set $own "registry.port" 8081 }}
{{- end }}
{{- with .Values.tier }}
{{- if or .place .existingClaim }}
{{- $_ := set $own "tier.place" (.place | default "/mnt/tier") }}
{{- end }}
{{- with .localRetention }}
{{- $_ := set $own "tier.local-retention" . }}
{{- end }}
{{- end }}
{{- with .Values.backup.maxAge }}
{{- $_ := set $own "backup.max-age" . }}
{{- end }}
{{- if eq .Values.logFormat "json" }}
{{- $_ := set $own "log.format" "json" }}
{{- end }}
{{- if .Values.accessKey.enabled }}
{{- $_ := set $own "gateway.access-keys" "$(FIRST_KEY_ID):$(FIRST_KEY_SECRET)" }}
- name: FIRST_KEY_ID
  valueFrom:
    secretKeyRef:
      name: {{ include "millrace.accessKeySecret" . | quote }}
      key: access-key-id
- name: FIRST_KEY_SECRET
  valueFrom:
    secretKeyRef:
      name: {{ include "millrace.accessKeySecret" . | quote }}
      key: secret-access-key
{{- end }}
{{- $fixed := list "cluster.secret" "node.id" "node.zone" "data.dir" "gateway.port" "console.port" "registry.port" "kafka.port" "kafka.advertised-address" "kafka.external-port" "kafka.external-address" "kafka.external-certificate" "kafka.external-private-key" }}
{{- $known := .Files.Lines "settings.txt" }}
{{- range $key, $_ := .Values.settings }}
{{- if not (has (regexReplaceAll "^security\\.issuers\\.[a-z][a-z0-9]*\\." $key "security.issuers.NAME.") $known) }}
{{- fail (printf "settings: '%s' is not a server setting; docs/reference/configuration.md lists them" $key) }}
{{- end }}
{{- if or (hasKey $own $key) (has $key $fixed) (hasPrefix "listen." $key) }}
{{- fail (printf "settings: the chart controls '%s'; remove it, and use the chart's values instead" $key) }}
{{- end }}
{{- end }}
{{- range $settings := list $own .Values.settings }}
{{- range $key, $value := $settings }}
- name: MILLRACE_{{ regexReplaceAll "[.-]" $key "_" | upper }}
  value: {{ include "millrace.text" $value | quote }}
{{- end }}
{{- end }}
{{- $extra := list }}
{{- range .Values.extraEnv }}
{{- $extra = append $extra .name }}
{{- end }}
{{- if not (has "JDK_JAVA_OPTIONS" $extra) }}
- name: JDK_JAVA_OPTIONS
  value: -XX:MaxRAMPercentage=50
{{- end }}
{{- range $key := concat (keys $own .Values.settings) $fixed }}
{{- if has (printf "MILLRACE_%s" (regexReplaceAll "[.-]" $key "_" | upper)) $extra }}
{{- fail (printf "extraEnv: '%s' is already set by the chart or by settings; remove it" $key) }}
{{- end }}
{{- end }}
{{- range .Values.extraEnv }}
- {{ toJson . }}
{{- end }}
{{- end }}
