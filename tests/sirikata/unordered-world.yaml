# The services that `sirikata.world trixie` made at commit 92cf168: the object host has no order.

oh1:
  command: /usr/lib/sirikata-cluster/run --as=oh1 --at=NODE:ADDRESS --user=sirikata --wait=servermap.service.trixie:6700/external --env=LD_LIBRARY_PATH=/opt/sirikata/current/lib -- /opt/sirikata/current/bin/cppoh --daemon=true --pid-file=PIDFILE --log-file=/var/log/sirikata/oh1.log --ohid=1 --servermap=http '--servermap-options=--host=servermap.service.trixie --service=6700' --object-factory=csv --oh.storage=sqlite --command.commander=http --command.commander-options=--port=9200
  on: 2
  monitor: 4
  failover: false
  health: http://ADDRESS:9200/meta.commands
  log: /var/log/sirikata/oh1.log
  start-timeout: 90

pinto:
  command: /usr/lib/sirikata-cluster/run --as=pinto --at=NODE:ADDRESS --user=sirikata --env=LD_LIBRARY_PATH=/opt/sirikata/current/lib -- /opt/sirikata/current/bin/pinto --daemon=true --pid-file=PIDFILE --log-file=/var/log/sirikata/pinto.log --port=6789 --type=solidangle --command.commander=http --command.commander-options=--port=9100
  monitor: 4
  health: http://ADDRESS:9100/meta.commands
  log: /var/log/sirikata/pinto.log
  start-timeout: 90

redis:
  command: /usr/lib/sirikata-cluster/run --as=redis --at=NODE:ADDRESS --user=sirikata -- /usr/bin/redis-server --port 6379 --bind ADDRESS 127.0.0.1 --protected-mode no --dir /var/lib/sirikata/redis --pidfile PIDFILE --logfile /var/log/sirikata/redis.log --daemonize yes
  monitor: 4
  health: /usr/bin/redis-cli -e -h ADDRESS -p 6379 PING
  log: /var/log/sirikata/redis.log
  start-timeout: 90

servermap:
  command: /usr/lib/sirikata-cluster/run --as=servermap --at=NODE:ADDRESS --user=hacluster -- /usr/lib/sirikata-cluster/servermap --port=6700
  monitor: 4
  health: http://ADDRESS:6700/
  start-timeout: 90

space1:
  command: /usr/lib/sirikata-cluster/run --as=space1 --at=NODE:ADDRESS --user=sirikata --server=1:6666:6667 --map=servermap.service.trixie:6700 --env=LD_LIBRARY_PATH=/opt/sirikata/current/lib -- /opt/sirikata/current/bin/space --daemon=true --pid-file=PIDFILE --log-file=/var/log/sirikata/space1.log --id=1 '--layout=<2,1,1>' '--region=<<-1000,-500,-500>,<1000,500,500>>' --servermap=http '--servermap-options=--host=servermap.service.trixie --service=6700' --cseg=uniform --oseg=redis '--oseg-options=--host=redis.service.trixie --port=6379 --prefix=trixie-' --prox=libprox --pinto=master '--pinto-options=--host=pinto.service.trixie --port=6789' --command.commander=http --command.commander-options=--port=9000
  on: 0
  monitor: 4
  health: http://ADDRESS:9000/meta.commands
  log: /var/log/sirikata/space1.log
  after:
  - pinto
  start-timeout: 90

space2:
  command: /usr/lib/sirikata-cluster/run --as=space2 --at=NODE:ADDRESS --user=sirikata --server=2:6668:6669 --map=servermap.service.trixie:6700 --env=LD_LIBRARY_PATH=/opt/sirikata/current/lib -- /opt/sirikata/current/bin/space --daemon=true --pid-file=PIDFILE --log-file=/var/log/sirikata/space2.log --id=2 '--layout=<2,1,1>' '--region=<<-1000,-500,-500>,<1000,500,500>>' --servermap=http '--servermap-options=--host=servermap.service.trixie --service=6700' --cseg=uniform --oseg=redis '--oseg-options=--host=redis.service.trixie --port=6379 --prefix=trixie-' --prox=libprox --pinto=master '--pinto-options=--host=pinto.service.trixie --port=6789' --command.commander=http --command.commander-options=--port=9001
  on: 1
  monitor: 4
  health: http://ADDRESS:9001/meta.commands
  log: /var/log/sirikata/space2.log
  after:
  - pinto
  start-timeout: 90
