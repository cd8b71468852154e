# Gives each pod a DNS name, which servers and gRPC and Kafka clients use. It includes pods that are not ready, because servers
# need each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: millrace
  labels:
    app.kubernetes.io/name: millrace
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: millrace
  ports:
    - name: grpc
      port: 7400
      targetPort: grpc
    - name: raft
      port: 7401
      targetPort: raft
    - name: admin
      port: 7402
      targetPort: admin
    - name: kafka
      port: 9092
      targetPort: kafka
---
# For the pods' stop hook. The name resolves only while a server is ready and is not being deleted.
apiVersion: v1
kind: Service
metadata:
  name: millrace-ready
  labels:
    app.kubernetes.io/name: millrace
spec:
  clusterIP: None
  selector:
    app.kubernetes.io/name: millrace
    app.kubernetes.io/component: server
  ports:
    - name: admin
      port: 7402
      targetPort: admin
---
# The Kinesis endpoint, which leads to any ready server.
apiVersion: v1
kind: Service
metadata:
  name: millrace-kinesis
  labels:
    app.kubernetes.io/name: millrace
spec:
  selector:
    app.kubernetes.io/name: millrace
  ports:
    - name: kinesis
      port: 4567
      targetPort: kinesis
---
# The web console: kubectl port-forward service/millrace-console 7405
apiVersion: v1
kind: Service
metadata:
  name: millrace-console
  labels:
    app.kubernetes.io/name: millrace
spec:
  selector:
    app.kubernetes.io/name: millrace
  ports:
    - name: console
      port: 7405
      targetPort: console
---
# The schema registry, which leads to any ready server.
apiVersion: v1
kind: Service
metadata:
  name: millrace-registry
  labels:
    app.kubernetes.io/name: millrace
spec:
  selector:
    app.kubernetes.io/name: millrace
  ports:
    - name: registry
      port: 8081
      targetPort: registry
