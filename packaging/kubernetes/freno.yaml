# Three freno nodes on Kubernetes 1.30 or newer. Change the image and the stores; then, in the namespace of your choice:
#   kubectl create secret generic freno --from-literal=group="$(freno group secret)" --from-literal=database=PASSWORD
#   kubectl apply -f freno.yaml
# The nodes reach each other by the DNS names of the headless Service, so the IP addresses of the pods may change.
apiVersion: v1
kind: ConfigMap
metadata:
  name: freno
  labels: { app.kubernetes.io/name: freno }
data:
  freno.conf.json: |
    {
      "ListenPort": 9777,
      // Without a login, clients may only send checks. To add an operator, run "freno access add-user alice --file
      // access.json", and copy the key basic_auth_users from that file to this place.
      "Anonymous": "ask",
      "RaftBind": "${POD_NAME}.freno-nodes:10008",
      "RaftDataDir": "/var/lib/freno",
      "RaftNodes": ["freno-0.freno-nodes:10008", "freno-1.freno-nodes:10008", "freno-2.freno-nodes:10008"],
      "GroupSecret": "${FRENO_GROUP_SECRET}",
      "Stores": {
        "MySQL": {
          // Create this account on the primary:
          //   CREATE USER freno@'%' IDENTIFIED BY '…';
          //   GRANT REPLICATION CLIENT, REPLICATION SLAVE, PROCESS ON *.* TO freno@'%';
          // On MariaDB from 10.5.9:
          //   GRANT REPLICA MONITOR, REPLICATION MASTER ADMIN, PROCESS ON *.* TO freno@'%';
          "User": "freno",
          "Password": "${FRENO_DB_PASSWORD}",
          "ThrottleThreshold": 1.0,
          "Clusters": {
            // A seed is any server of the cluster, or a Service that leads to one. freno finds the others.
            "main1": { "ReplicationSettings": { "Seeds": ["main1-primary.databases.svc.cluster.local."] } }
          }
        }
      }
    }
---
# The headless Service provides the DNS names by which the nodes reach each other. It also publishes pods that are not
# ready yet, because a node needs these names to become ready.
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
# The Service for clients. Any node can answer, because followers forward checks and commands to the leader.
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
  # Start all pods at once: a new group can form only when all its nodes are running.
  podManagementPolicy: Parallel
  # During a rollout, a restarted node has this many seconds to catch up with the group before the next pod is stopped.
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
      # Spread the pods over machines and zones, so that the failure of one machine or zone does not stop two nodes. To
      # enforce this, replace ScheduleAnyway with DoNotSchedule.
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
          # Machines cache an image by its tag, so push each build of your own under a new tag.
          image: registry.example.com/freno:2.0.0
          args: [serve, --config, /etc/freno/freno.conf.json]
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: FRENO_GROUP_SECRET
              valueFrom: { secretKeyRef: { name: freno, key: group } }
            - name: FRENO_DB_PASSWORD
              valueFrom: { secretKeyRef: { name: freno, key: database } }
          ports:
            - { name: http, containerPort: 9777 }
            - { name: raft, containerPort: 10008 }
          # The probes test only whether the process answers, not whether it is the leader. If the group has no leader,
          # a restart would not help, and clients should still get the answer NO_LEADER. With /leader-check, followers
          # would never become ready, so a rollout would stop at the first pod.
          startupProbe: # A start takes seconds, but more than a minute with a tenth of a core.
            httpGet: { path: /lb-check, port: http }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 150
          readinessProbe:
            httpGet: { path: /lb-check, port: http }
            periodSeconds: 2
            timeoutSeconds: 5
          livenessProbe:
            httpGet: { path: /lb-check, port: http }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            # Keep answering until Kubernetes has removed this pod from the Service everywhere. A leader then hands over
            # its leadership before it stops.
            preStop: { sleep: { seconds: 5 } }
          # The memory limit is enough for a few thousand database servers: the heap can grow to 640 MiB, and the JVM
          # needs memory beyond the heap. A small node uses less than a tenth of a core, but its start and a failover
          # need more. There is no CPU limit, because it would slow both even on an idle machine.
          resources:
            requests: { cpu: 250m, memory: 256Mi }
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
