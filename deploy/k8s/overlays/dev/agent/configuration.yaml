apiVersion: v1
kind: ConfigMap
metadata:
  name: millrace-agent
  namespace: millrace-agent
data:
  agent.json: |
    {
      "endpoint": "millrace-0.millrace.millrace-dev.svc.cluster.local:7400,millrace-1.millrace.millrace-dev.svc.cluster.local:7400,millrace-2.millrace.millrace-dev.svc.cluster.local:7400",
      "metrics.host": "0.0.0.0",
      "metrics.port": 7403,
      "flows": [
        {
          "filePattern": "/var/log/pods/*/*/*.log*",
          "kinesisStream": "containers",
          "dataProcessingOptions": [{"optionName": "CRITOJSON"}]
        }
      ]
    }
