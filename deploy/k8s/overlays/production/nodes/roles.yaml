apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: millrace
spec:
  # The number of extra nodes. To grow the cluster, raise it and apply the overlay.
  replicas: 0
  template:
    spec:
      containers:
        - name: millrace
          env:
            - name: MILLRACE_ROLES
              value: node,gateway,delivery
