# Three freno nodes on Kubernetes 1.30 or newer. Change the image and the stores; then, in the namespace of your choice:
#   kubectl create secret generic freno --from-literal=group="$(freno group secret)" --from-literal=database=PASSWORD
#   kubectl apply -f freno.yaml
# The pods know each other by the names that the headless Service gives them, so their addresses may change.
apiVersion: v1
kind: ConfigMap
metadata:
  name: freno
  labels: { app.kubernetes.io/name: freno }
data:
  freno.conf.json: |
    {
      "ListenPort": 9777,
      "RaftBind": "${POD_NAME}.freno-nodes:10008",
      "RaftDataDir": "/var/lib/freno",
      "RaftNodes": ["freno-0.freno-nodes:10008", "freno-1.freno-nodes:10008", "freno-2.freno-nodes:10008"],
      "GroupSecret": "${FRENO_GROUP_SECRET}",
      "Stores": {
        "MySQL": {
          "User": "freno",
          "Password": "${FRENO_DB_PASSWORD}",
          "ThrottleThreshold": 1.0,
          "Clusters": {
            "main1": { "DnsSettings": { "Name": "main1-replicas.databases.svc.cluster.local.", "Port": 3306 } }
          }
        }
      }
    }
---
# Names for the nodes among themselves, also before they are ready: without their names they never would be.
apiVersion: v1
kind: Service
metadata:
  name: freno-nodes
  labels: { app.kubernetes.io/name: freno }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: freno }
  ports:
    - { name: raft, port: 10008 }
    - { name: http, port: 9777 }
---
# What clients ask: any node will do, because those that follow pass checks and commands on to the leader.
apiVersion: v1
kind: Service
metadata:
  name: freno
  labels: { app.kubernetes.io/name: freno }
spec:
  selector: { app.kubernetes.io/name: freno }
  ports:
    - { name: http, port: 9777, targetPort: http }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: freno
  labels: { app.kubernetes.io/name: freno }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: freno }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: freno
  labels: { app.kubernetes.io/name: freno }
spec:
  serviceName: freno-nodes
  replicas: 3
  # The first start needs a majority, so none waits for the one before.
  podManagementPolicy: Parallel
  # In a rollout a node has this long to catch up with the group before the next one goes.
  minReadySeconds: 10
  selector:
    matchLabels: { app.kubernetes.io/name: freno }
  template:
    metadata:
      labels: { app.kubernetes.io/name: freno }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      # One machine, and one zone, should not take two nodes with it. DoNotSchedule instead of ScheduleAnyway insists on that.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: freno }
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: freno }
      containers:
        - name: freno
          image: registry.example.com/freno:1.3.0 # machines keep it: push each build of your own under another tag
          args: [serve, --config, /etc/freno/freno.conf.json]
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: FRENO_GROUP_SECRET
              valueFrom: { secretKeyRef: { name: freno, key: group } }
            - name: FRENO_DB_PASSWORD
              valueFrom: { secretKeyRef: { name: freno, key: database } }
            - name: FRENO_URL # for "kubectl exec freno-0 -- freno status"
              value: http://localhost:9777
          ports:
            - { name: http, containerPort: 9777 }
            - { name: raft, containerPort: 10008 }
          # Both ask whether the process answers, and neither who leads. Without a leader a restart would not help, and clients
          # should hear that there is none; with /leader-check a rollout would never get past the first pod.
          readinessProbe:
            httpGet: { path: /lb-check, port: http }
            periodSeconds: 2
          livenessProbe:
            httpGet: { path: /lb-check, port: http }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            # Until all have heard that this pod goes, it still answers. A leader then hands over before it stops.
            preStop: { sleep: { seconds: 5 } }
          # For some thousand hosts: the heap may grow to 640 MiB, and the JVM needs more than the heap. No limit for the CPU: a leader that is held back by one looks dead to its group.
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: config, mountPath: /etc/freno, readOnly: true }
            - { name: data, mountPath: /var/lib/freno }
      volumes:
        - name: config
          configMap: { name: freno }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 2Gi } }
