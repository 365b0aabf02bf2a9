# A Kubernetes CronJob that deletes old orders each night, for at most four hours.
# For MySQL and MariaDB, write a mysql:// address, and MYSQL_PWD instead of PGPASSWORD.

apiVersion: batch/v1
kind: CronJob
metadata: { name: purge-orders }
spec:
  schedule: "0 2 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      activeDeadlineSeconds: 14700    # without this, each retry gets another four hours
      template:
        spec:
          restartPolicy: Never
          containers:
            - name: purge
              image: freno:2.0.0
              args: [change, --run-time, 4h, "DELETE FROM orders WHERE created < current_date - interval '90' day"]
              env:
                - { name: DATABASE_URL, value: "postgresql://job@db1/shop" }
                - { name: PGPASSWORD, valueFrom: { secretKeyRef: { name: purge-orders, key: password } } }
