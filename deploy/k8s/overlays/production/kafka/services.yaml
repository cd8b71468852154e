# Add such a service for each extra node too: millrace-node-0, and so on.
apiVersion: v1
kind: Service
metadata:
  name: millrace-0-kafka
  labels:
    app.kubernetes.io/name: millrace
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local
  # A pod that waits to stop still leads partitions.
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: millrace-0
  ports:
    - name: kafka
      port: 9094
      targetPort: kafka-external
---
apiVersion: v1
kind: Service
metadata:
  name: millrace-1-kafka
  labels:
    app.kubernetes.io/name: millrace
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: millrace-1
  ports:
    - name: kafka
      port: 9094
      targetPort: kafka-external
---
apiVersion: v1
kind: Service
metadata:
  name: millrace-2-kafka
  labels:
    app.kubernetes.io/name: millrace
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: millrace-2
  ports:
    - name: kafka
      port: 9094
      targetPort: kafka-external
