{{ include "millrace.statefulSet" (dict "root" . "name" "millrace" "component" "server" "replicas" 3) }}
