// The import directions (internals/architecture.md). `npm run check` fails on any import of a higher layer.
const matching = (path) => ({ path });
const only = (name, from, allowed, comment) => ({
  name,
  comment,
  severity: 'error',
  from: matching(from),
  to: { path: '^(pki|cluster|wizard|templates|test|bench)/', pathNot: allowed },
});

/** Each folder's layers, highest first. An entry may import lower layers; entries of the lowest may import each other. */
const layersByFolder = {
  cluster: [
    ['server', 'settings', 'snapshots'],
    ['member'],
    ['api', 'driver', 'config'],
    ['proposals'],
    ['apply', 'maintenance'],
    ['store', 'watch', 'lease', 'auth', 'members', 'alarms', 'log', 'peers'],
    ['listener'],
    ['tls'],
    ['raft', 'wire', 'bolt'],
    [
      'numbers',
      'errors',
      'address',
      'bytes',
      'byte-source',
      'varints',
      'operations',
      'consensus',
      'tables',
      'disk',
      'clock',
      'turn-budget',
      'write-debt',
      'deadline',
      'process-limits',
      'given-files',
      'logger',
      'metrics',
    ],
  ],
  'cluster/api': [
    ['grpc'],
    ['http'],
    ['services', 'metrics'],
    ['audit', 'denied', 'flow', 'context', 'state', 'grpc-headers', 'limits', 'version'],
  ],
  'cluster/config': [['index'], ['member-config'], ['checks'], ['sources'], ['flags']],
  'cluster/store': [['index'], ['keys'], ['tables'], ['inspection'], ['failures', 'numbers']],
  pki: [
    ['index'],
    ['authority'],
    ['verify'],
    ['bundles'],
    ['signing'],
    ['ledger', 'policy', 'lint', 'token'],
    ['x509'],
    ['files'],
    ['errors', 'commands', 'key-types'],
  ],
  wizard: [
    ['index'],
    ['library'],
    ['ui'],
    ['portal'],
    ['operations'],
    ['doctor'],
    ['certificates'],
    ['artifacts'],
    ['access(?!/probes|/history|/records|/format-keys)'],
    ['access/probes'],
    ['access/records'],
    ['access/history'],
    ['access/format-keys'],
    ['members'],
    ['dir'],
    ['plan'],
    ['util', 'version'],
  ],
  'wizard/ui': [['bin'], ['interview'], ['cli']],
  'wizard/members': [['rollout'], ['workspace'], ['runtime'], ['engine', 'client'], ['packaging']],
  'wizard/operations': [
    ['steps'],
    ['health', 'root-kit'],
    ['apply'],
    ['recovery'],
    ['migrations'],
    ['upkeep', 'members', 'takeover'],
    ['kubernetes', 'local'],
    ['users'],
    ['change-plan'],
    ['dir-files'],
    ['credentials'],
    ['portal'],
    ['deploy'],
    ['start', 'edits'],
    ['timer'],
    ['member-state', 'adopt', 'rotation', 'sharing', 'restore', 'deliver-certificates'],
  ],
};

const layerRules = Object.entries(layersByFolder).flatMap(([folder, layers]) =>
  layers.flatMap((names, level) =>
    names.map((name) => {
      const below = layers.slice(level + 1).flat();
      const siblings = level === layers.length - 1 ? layers[level] : [name];
      return {
        name: `${folder}-${name}-imports-downwards`,
        comment: 'a layer imports only lower layers',
        severity: 'error',
        from: matching(`^${folder}/${name}(/|\\.ts$)`),
        to: {
          path: `^${folder}/`,
          pathNot: `^${folder}/(${[...new Set([name, ...below, ...siblings])].join('|')})(/|\\.ts$)`,
        },
      };
    }),
  ),
);

module.exports = {
  forbidden: [
    only('pki-alone', '^pki/', '^pki/', 'only wizard/ imports other modules'),
    only('cluster-alone', '^cluster/', '^cluster/', 'only wizard/ imports other modules'),
    only('templates-alone', '^templates/', '^templates/', 'only wizard/ imports other modules'),
    only(
      'wizard-uses-entry-points',
      '^wizard/',
      '^(wizard/|((pki|cluster|templates)/index|pki/(commands|key-types)|templates/shell|cluster/(server|settings|snapshots))\\.ts$)',
      'a module is imported through its entry points',
    ),
    only(
      'client-independent-of-server',
      '^cluster/client/',
      '^cluster/(client/|wire/|operations/|numbers\\.ts|errors\\.ts|deadline\\.ts)',
      'the client works for any etcd',
    ),
    ...layerRules,
    {
      name: 'no-entry-points-in-lower-modules',
      comment: '#pki, #cluster and #templates are for wizard/, test/ and bench/',
      severity: 'error',
      from: matching('^(pki|cluster|templates)/'),
      to: { dependencyTypes: ['aliased-subpath-import'] },
    },
    {
      name: 'library-has-no-terminal',
      comment: "of ui/, the library needs only the commands' declarations",
      severity: 'error',
      from: matching('^wizard/(library/|index\\.ts$)'),
      to: { path: '^wizard/ui/', pathNot: '^wizard/ui/cli/(catalogue/|command\\.ts$)' },
    },
    {
      name: 'hosts-behind-runtime',
      comment: 'ask Runtime instead; only `quorate deploy` is specific to hosts',
      severity: 'error',
      from: { path: '^wizard/', pathNot: '^wizard/(members/runtime|operations/(deploy|takeover))/' },
      to: matching('^wizard/members/runtime/(hosts/|external/|statefulset/|systemd|static-pod)'),
    },
    {
      name: 'local-behind-runtime',
      comment: 'ask Runtime instead; only `quorate up` and `down` are specific to local processes',
      severity: 'error',
      from: {
        path: '^wizard/',
        pathNot:
          '^wizard/(members/runtime/|operations/local/|(ui/cli/commands|operations/apply)/(up|down)\\.ts$|operations/apply/members/local\\.ts$)',
      },
      to: matching('^wizard/members/runtime/local/'),
    },
    {
      name: 'one-writer-of-the-plan',
      comment:
        'use changePlan; the others only record what a CA requires, which members a cluster has, or what another copy has withdrawn',
      severity: 'error',
      from: {
        path: '^wizard/',
        pathNot:
          '^wizard/(certificates/ca|operations/(change-plan|adopt/refresh|apply/phases/edits|apply/undo-edit|recovery/runner|sharing/withdrawals))\\.ts$',
      },
      to: matching('^wizard/dir/plan-write'),
    },
    {
      name: 'one-writer-of-the-record',
      comment: 'a phase calls the `record` that it gets from runPhase',
      severity: 'error',
      from: { path: '^wizard/operations/apply/', pathNot: '^wizard/operations/apply/apply\\.ts$' },
      to: matching('^wizard/dir/record-write'),
    },
    {
      name: 'apply-knows-no-kind',
      comment: 'what apply does with an artifact is in artifacts/kinds/, which artifacts/kinds.ts lists',
      severity: 'error',
      from: matching('^wizard/artifacts/apply\\.ts$'),
      to: matching('^wizard/artifacts/kinds/'),
    },
    {
      name: 'raft-is-pure',
      comment: 'raft/ reads no clock, disk, network or randomness that was not passed in',
      severity: 'error',
      from: matching('^cluster/raft/'),
      to: { dependencyTypes: ['core', 'npm'], pathNot: '^(node:)?assert$' },
    },
    {
      name: 'jose-loaded-lazily',
      comment: 'a member that signs no tokens does not load jose: import auth/jwt dynamically',
      severity: 'error',
      from: matching('^cluster/'),
      to: { path: '^cluster/auth/jwt\\.ts$', dynamic: false },
    },
    {
      name: 'jose-in-one-file',
      severity: 'error',
      from: { path: '^cluster/', pathNot: '^cluster/auth/jwt\\.ts$' },
      to: { path: '^(node_modules/)?jose' },
    },
    { name: 'no-cycles', severity: 'error', from: {}, to: { circular: true } },
  ],
  options: {
    parser: 'swc',
    tsPreCompilationDeps: true,
    doNotFollow: { path: 'node_modules' },
    exclude: { path: '^cluster/wire/generated/' },
  },
};
