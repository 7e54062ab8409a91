# Sirikata's services as data: what `fab sirikata.PRESET NAME` runs.  To add a preset, add it here, and its command line as
# templates/sirikata/PRESET.j2, one word a line ('' for an empty one); a task for it, with its options, is generated.
# The words of an option named extra are added to the command line, and replace options of the same names.
#
# Texts with {{ }} are Jinja2 templates.  They may use the settings, the preset's ports, the options above them, and
#   name cluster size    the preset, the cluster's name, its number of nodes
#   capabilities         those that any of its nodes has
#   id n count           the service's id; its number, from 1; the number of services of this preset, with this one
#   end('redis')         HOST:PORT of the service of that preset, by a name that follows it to the node that runs it
#   serving(END)         the id of the cluster's service that has that HOST:PORT, or nothing
#   host(END) port_of(END)     the halves of HOST:PORT
#   running('space')     the number of services of that preset
#   setting_of('pinto', 'type')     an option in the command line of that preset's first service, or nothing
#   layout_of(n) region_of(layout) cells(layout)   a grid of n regions; the part of space that it divides; n again
#   words(TEXT)          the words of a text, as a shell splits them
#
#   summary    one line, below 60 characters
#   id         the service's id; with {n} there can be several, numbered from 1
#   program    the program that the nodes must have
#   ports      the port of the first one; [PORT, STEP] if each further one has another; each is an option too
#   port_option   the program's option for the port that end() is about, if it is not --port
#   options    what the user may choose: help (a noun phrase), and optionally default, choices, like (a regular
#              expression), shared (a preset whose running services decide it)
#   checks     combinations that are not possible: when, and the message (say)
#   warnings   the same, for those that are possible but known to fail
#   after      ids of services that must run before it starts, and without which it is stopped
#   after_all  a preset: the same for each of its services, also for those that are added later
#   node       the node it prefers, from 0, or any, or capability:WORD; pinned: whether it runs nowhere else
#   private    whether it runs only on nodes whose address is private, as it knows no password
#   map        an entry of a server map that is a file on every node: MAP NUMBER PORT PORT
#   health     the probe that says whether it serves, at its start and while it runs
#   log        the file that it writes to
#   stop_timeout   the seconds after which a service that does not stop is killed

settings:
  tools: /usr/lib/sirikata-cluster
  root: /opt/sirikata/current
  user: sirikata
  folder: "/var/lib/sirikata/{{ id }}"
  log_file: "/var/log/sirikata/{{ id }}.log"
  maps: /run/sirikata-cluster/maps

presets:
  redis:
    summary: Run redis, where the spaces store object locations
    id: redis
    program: /usr/bin/redis-server
    ports: { port: 6379 }
    options:
      public: { help: "whether it may listen on a public address, though it has no password", choices: ["no", "yes"], default: "no" }
    # If there are nodes of the type redis, on one of those: fab cluster.nodes.set-type.
    node: "{{ 'capability:redis' if 'redis' in capabilities else 'any' }}"
    # Sirikata cannot use a password.
    private: "{{ public == 'no' }}"
    health: "/usr/bin/redis-cli -e -h ADDRESS -p {{ port }} PING"
    log: "{{ log_file }}"

  cdn:
    summary: Serve the files in /var/lib/sirikata/cdn over HTTP
    id: cdn
    program: /usr/sbin/nginx
    ports: { port: 80 }
    port_option: set=PORT
    # Its configuration is on nodes of that type only.
    node: capability:cdn
    health: "http://ADDRESS:{{ port }}/.healthy"

  servermap:
    summary: Run the HTTP server map, which follows the spaces
    id: servermap
    program: "{{ tools }}/servermap"
    ports: { port: 6700 }
    health: "http://ADDRESS:{{ port }}/"

  pinto:
    summary: Run pinto, which answers the spaces' queries
    id: pinto
    program: "{{ root }}/bin/pinto"
    ports: { port: 6789, commander: 9100 }
    options:
      type: { help: the kind of queries it answers, choices: [solidangle, manual], default: solidangle }
      extra: { help: "more options for the program, quoted as one word; they replace options of the same name" }
    checks:
      - when: "{{ setting_of('space', 'pinto') == ('master' if type == 'manual' else 'master-manual') }}"
        say: >-
          the running spaces cannot use a pinto of the type {{ type }}. To change both, which restarts them: fab
          sirikata.world {{ cluster }} --type={{ type }}
    health: "http://ADDRESS:{{ commander }}/meta.commands"
    log: "{{ log_file }}"

  cseg:
    summary: Run cseg, which divides the space
    id: cseg
    program: "{{ root }}/bin/cseg"
    # The first is for the spaces.  The others are its entry in the map of cseg servers: it listens on internal + 10000 only.
    ports: { port: 6234, internal: 6235, external: 6236 }
    port_option: cseg-service-tcp-port
    options:
      spaces: { help: the planned number of space servers, like: '[1-9][0-9]{0,2}', default: "{{ running('space') or 1 }}" }
      layout: { help: "the grid of regions, powers of two, for example <2,1,1>", like: '<[1-9][0-9]*(,[1-9][0-9]*){2}>', default: "{{ layout_of(spaces) }}", shared: space }
      region: { help: the part of space that is divided, default: "{{ region_of(layout) }}", shared: space }
      extra: { help: "more options for the program, quoted as one word; they replace options of the same name" }
    checks:
      - when: "{{ cells(layout) not in (1, 2, 4, 8, 16, 32, 64, 128, 256, 512) }}"
        say: "cseg divides the space in halves, so a layout of {{ layout }} is not possible: use powers of two, for example <2,2,1>"
      - when: "{{ internal | int > 55535 }}"
        say: "cseg listens on its internal port + 10000, so that port can be 55535 at most, got {{ internal }}"
    # It mostly ignores TERM, and has nothing to save.
    stop_timeout: 6
    # Its address is in a file that is read once.
    map: "cseg 1 {{ internal }} {{ external }}"
    node: "{{ size - 1 }}"
    pinned: "true"
    health: "tcp:ADDRESS:{{ port }}"
    log: "{{ log_file }}"

  space:
    summary: Run a space server
    id: "space{n}"
    program: "{{ root }}/bin/space"
    ports: { internal: [6666, 2], external: [6667, 2], commander: [9000, 1] }
    options:
      servermap:
        help: "the way servers are found: http follows a server that moves, tabular keeps each on its node"
        choices: [http, tabular]
        default: "{{ 'http' if running('servermap') else 'tabular' }}"
        shared: space
      spaces: { help: the planned number of space servers, like: '[1-9][0-9]{0,2}', default: "{{ count }}" }
      layout: { help: "the grid of regions, for example <2,1,1>", like: '<[1-9][0-9]*(,[1-9][0-9]*){2}>', default: "{{ layout_of(spaces) }}", shared: space }
      region: { help: the part of space that is divided, default: "{{ region_of(layout) }}", shared: space }
      cseg: { help: "the way the space is divided: by the spaces themselves, or by cseg", choices: [uniform, client], default: "{{ 'client' if running('cseg') else 'uniform' }}" }
      pinto: { help: "the HOST:PORT of pinto, or local to run without it (default: the cluster's)", default: "{{ end('pinto') }}" }
      redis: { help: "the HOST:PORT of redis, or local to run without it (default: the cluster's)", default: "{{ end('redis') }}" }
      prefix: { help: the prefix of its keys in redis, default: "{{ cluster }}-" }
      cdn: &cdn
        help: "the HOST:PORT of the CDN (default: the cluster's, or else localhost:80)"
        like: '[A-Za-z0-9.-]+:[0-9]{1,5}'
        default: "{{ end('cdn') if running('cdn') else 'localhost:80' }}"
      extra: { help: "more options for the program, quoted as one word; they replace options of the same name" }
    checks:
      - when: "{{ n > cells(layout) }}"
        say: >-
          {{ id }} has no region in the layout {{ layout }} of the running spaces. To change the layout, which restarts
          them: fab sirikata.world {{ cluster }} --spaces={{ n }}
      - when: "{{ cseg == 'client' and external | int > 55535 }}"
        say: "with cseg, {{ id }} also listens on its external port + 10000, so that port can be 55535 at most, got {{ external }}"
    warnings:
      - when: "{{ cseg == 'client' }}"
        say: with --cseg=client, a space of Sirikata 0.0.25 aborts when an object enters it. Use --cseg=uniform for that version
    # A space does not write the keys again that redis has lost, and connects to pinto again only at its next update.
    after: "{{ serving(redis) }} {{ serving(pinto) }} {{ 'cseg' if cseg == 'client' else '' }}"
    # With a map in a file a space is found on its node only: the others read the file once.
    pinned: "{{ servermap == 'tabular' }}"
    node: "{{ (n - 1) % size }}"
    map: "{{ 'servermap %s %s %s' % (n, internal, external) if servermap == 'tabular' else '' }}"
    # Its commander knows this command only once the space listens for object hosts.
    health: "http://ADDRESS:{{ commander }}/space.server.objects.count"
    # Its own shutdown takes 5 s, but it often hangs then.  It has nothing to save, and its object hosts stop first.
    stop_timeout: 6
    log: "{{ log_file }}"

  oh:
    summary: Run an object host
    id: "oh{n}"
    program: "{{ root }}/bin/cppoh"
    ports: { commander: [9200, 1] }
    options:
      servermap: { help: the way servers are found, choices: [http, tabular], default: "{{ 'http' if running('servermap') else 'tabular' }}" }
      storage:
        help: "the storage of objects; with sqlite, the object host stays on its node"
        choices: [sqlite, cassandra]
        default: sqlite
      cassandra: &cassandra
        help: "the HOST:PORT of Cassandra's Thrift interface (default: localhost:9160 on each node)"
        like: '[A-Za-z0-9.-]+:[0-9]{1,5}'
      factory: { help: the factory of the first objects, default: csv }
      plugins: { help: "the plugins to load in place of the default ones" }
      cdn: *cdn
      extra: { help: "more options for the program, quoted as one word; they replace options of the same name" }
    checks:
      - when: "{{ cassandra != '' and 'cassandra' not in (storage, factory) }}"
        say: "--cassandra={{ cassandra }} has no effect with --storage={{ storage }}: add --storage=cassandra, or leave it out"
    warnings:
      - when: "{{ storage == 'cassandra' and not cassandra and '--oh.storage.opts' not in extra }}"
        say: >-
          {{ id }} looks for Cassandra at localhost:9160 on whichever node it runs, and this tool installs none. To
          name a server: --cassandra=HOST:PORT
      - when: "{{ plugins != '' and 'oh-' ~ storage not in plugins ~ extra }}"
        say: "{{ id }} needs the plugin oh-{{ storage }} for its storage: add it to --plugins"
    # It never retries a refused or lost connection, so only a restart brings its objects back.
    after_all: space
    pinned: "{{ storage == 'sqlite' }}"
    node: "{{ (size - n) % size }}"
    health: "http://ADDRESS:{{ commander }}/meta.commands"
    log: "{{ log_file }}"

# The services that `fab sirikata.world` runs, in the order of their start, and how many of each.  An option is passed to
# every preset that has one of that name.
world:
  options:
    spaces: { help: the number of space servers, like: '[1-9][0-9]{0,2}', default: "2" }
    hosts: { help: the number of object hosts, like: '[0-9]{1,2}', default: "1" }
    servermap: { help: "the way servers are found: http lets spaces move, tabular pins them", choices: [http, tabular], default: http }
    cseg: { help: "the way the space is divided: uniform needs no server, client uses cseg", choices: [uniform, client], default: uniform }
    storage: { help: the storage of objects, choices: [sqlite, cassandra], default: sqlite }
    cassandra: *cassandra
    public: { help: "whether redis may listen on a public address, though it has no password", choices: ["no", "yes"], default: "no" }
    layout: { help: "the grid of regions, for example <2,2,1>", like: '<[1-9][0-9]*(,[1-9][0-9]*){2}>' }
    # Objects outside of it cannot enter, so a resize keeps it.
    region: { help: "the part of space that is divided (default: the region of the running spaces)", shared: space }
    type: { help: the kind of queries that pinto answers, choices: [solidangle, manual], default: solidangle }
    cdn: { help: "the HOST:PORT of the CDN (default: the cluster's, or else localhost:80)", like: '[A-Za-z0-9.-]+:[0-9]{1,5}' }
  start:
    redis: "1"
    servermap: "{{ 1 if servermap == 'http' else 0 }}"
    pinto: "1"
    cseg: "{{ 1 if cseg == 'client' else 0 }}"
    space: "{{ spaces }}"
    oh: "{{ hosts }}"
  # Services of these presets keep no data.  Those that a world does not need are removed, if the user states that option.
  removable:
    servermap: servermap
    cseg: cseg
    space: spaces
