# Three freno nodes and HAProxy on one machine, to try a group out:
#   echo "FRENO_GROUP_SECRET=$(docker run --rm freno:2.0.0 group secret)" >.env
#   docker compose up --detach --wait
#   curl localhost:9777/check/archiver/mysql/main1
name: freno

x-node: &node
  image: freno:2.0.0
  command: [serve, --config, /etc/freno/freno.conf.json]
  environment:
    FRENO_GROUP_SECRET: ${FRENO_GROUP_SECRET:?see the first lines of compose.yaml}
    FRENO_DB_PASSWORD: ${FRENO_DB_PASSWORD:-}
    FRENO_URL: http://localhost:9777 # for the health check, and "docker compose exec freno1 freno status"
  healthcheck: { interval: 30s, timeout: 10s, start_period: 60s, start_interval: 2s }
  restart: unless-stopped
  stop_grace_period: 20s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  volumes:
    # Mount the folder: if only the file were mounted, the container would not see changes.
    - ./conf:/etc/freno:ro
    - data:/var/lib/freno

services:
  freno1:
    <<: *node
    hostname: freno1.example.com
    networks: { default: { aliases: [freno1.example.com] } }
  freno2:
    <<: *node
    hostname: freno2.example.com
    networks: { default: { aliases: [freno2.example.com] } }
  freno3:
    <<: *node
    hostname: freno3.example.com
    networks: { default: { aliases: [freno3.example.com] } }

  haproxy:
    image: haproxy:3.2
    # Only this machine can reach the port, because everybody who reaches freno may throttle apps, unless the
    # configuration has "Anonymous": "ask".
    ports: ["127.0.0.1:9777:9777"]
    volumes: ["../haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro"]
    restart: unless-stopped
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    # HAProxy resolves the names of the nodes only when it starts. So it starts after the nodes, and is restarted with
    # them, because their IP addresses can change.
    depends_on:
      freno1: { condition: service_healthy, restart: true }
      freno2: { condition: service_healthy, restart: true }
      freno3: { condition: service_healthy, restart: true }

volumes:
  data:
