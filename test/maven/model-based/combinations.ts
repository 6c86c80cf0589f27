/** Sequences that try every request under each rule, where chance would need many rounds. */

import { ARTIFACT, deploy, get, JAR, publish, set, staged, VERSION } from './steps.ts'
import { AMPLE_QUOTA_BYTES, ARTIFACTS, EXTENSIONS, type Step } from './universe.ts'

const { artifact } = ARTIFACT
const PURGE = { kind: 'delete', via: 'purge', ...VERSION }

/** `releases` has the version, so that it can be promoted. */
const SOURCE = deploy().map((step) => ({ ...step, repository: 'releases' }))

const GRANTS = [
  ['dev', { subject: 'token:dev', action: 'read', repository: 'releases' }],
  ['dev', { subject: 'token:dev', action: 'deploy', repository: 'staging' }],
  ['dev', { subject: 'token:dev', action: 'delete', groupId: artifact }],
  ['dev', { subject: 'token:dev', action: 'delete', groupId: 'com.acme:lib' }],
  ['dev', { subject: 'authenticated', action: 'delete' }],
  ['ci', { subject: 'token:dev', action: 'delete' }],
  ['anonymous', { subject: 'authenticated', action: 'read' }],
  ['revoked', { subject: 'anonymous', action: 'read' }],
]

const UNBLOCK = { kind: 'unblockAll' }

/** Each with the step that lifts it. */
const RESTRICTIONS = [
  [{ kind: 'block', artifact, version: '1.2' }, UNBLOCK],
  [{ kind: 'block', artifact, version: '1.2', build: 'first' }, UNBLOCK],
  [{ kind: 'block', artifact, below: '1.10' }, UNBLOCK],
  [set('staging', { quota: 1 }), set('staging', { quota: AMPLE_QUOTA_BYTES })],
  [set('staging', { versions: 'snapshot' }), set('staging', { versions: 'any' })],
]

export const COMBINATIONS: Record<string, Step[]> = {
  'the rules of stages': [
    ...staged('a'),
    ...staged('b', 'ci', 'large'),
    ...reads('admin'),
    ...RESTRICTIONS.flatMap(([restrict, lift]) => [restrict, publish('a'), lift]),
    publish('a', 'ci'),
    { kind: 'restart', how: 'kill', privateGroups: [] },
    publish('b', 'ci'),
    ...reads('admin'),
    publish('a'),
    { kind: 'backUpAndRestore' },
    PURGE,
    publish('a'),
  ],

  rights: [
    ...SOURCE,
    ...GRANTS.flatMap(([by, grant]) => [
      { kind: 'grant', grant },
      ...deploy(),
      ...reads(by),
      ...['http', 'command', 'nexus'].flatMap((via) => [
        { kind: 'delete', via, ...VERSION, by },
        { kind: 'restore', ...VERSION, by },
      ]),
      { ...PURGE, via: 'command' },
      ...writes(by),
      { kind: 'revokeGrants', subject: grant.subject },
    ]),
  ],
  'the rights of somebody who reads everywhere, and writes elsewhere': [
    ...SOURCE,
    ...deploy(),
    { kind: 'grant', grant: { subject: 'token:dev', action: 'read' } },
    { kind: 'grant', grant: { subject: 'token:dev', action: 'delete', repository: 'snapshots' } },
    { ...PURGE, via: 'command' },
    ...writes('dev'),
  ],

  'blocks, quotas and version policies': [
    ...SOURCE,
    ...RESTRICTIONS.flatMap(([restrict, lift]) => [
      ...deploy(),
      restrict,
      ...reads('admin'),
      { kind: 'put', ...JAR },
      { ...PURGE, via: 'command' },
      ...writes('admin'),
      { kind: 'callDeploy', ...JAR },
      { kind: 'importBatch', ...JAR },
      lift,
    ]),
  ],
  'the rule that a used or acknowledged release never changes': [
    ...[
      [...withoutMetadata(), { ...get(artifact), repository: 'staging' }],
      [{ kind: 'uploadForm', ...VERSION, build: 'first' }],
    ].flatMap((completion) => [
      { kind: 'put', ...JAR, build: 'large' },
      ...completion,
      { kind: 'restart', how: 'kill', privateGroups: [] },
      ...withoutMetadata('second'),
      { kind: 'uploadForm', ...VERSION, build: 'second' },
      ...['callDeploy', 'importBatch'].map((kind) => ({ kind, ...JAR, build: 'second' })),
      { kind: 'restore', ...VERSION },
      ...reads('admin'),
      PURGE,
      ...withoutMetadata('second'),
      PURGE,
    ]),
  ],
  'the rule that a downloaded file never changes, alone or in a group': [
    { kind: 'put', ...JAR },
    get(artifact),
    ...['put', 'callDeploy', 'importBatch'].map((kind) => ({ kind, ...JAR, build: 'second' })),
    ...deploy(),
    ...[
      ...withoutMetadata('second'),
      { kind: 'uploadForm', ...VERSION, build: 'second' },
      ...['callDeploy', 'importBatch'].map((kind) => ({ kind, ...JAR, build: 'second' })),
      ...staged('other', 'admin', 'second'),
    ].map((step) => ({ ...step, repository: 'releases' })),
    publish('other'),
    get(artifact),
    { kind: 'promote', ...VERSION, to: 'releases' },
    get(artifact),
  ],
  'the rule that a publisher takes back only its own unused release': [
    [],
    [{ ...get(artifact), via: 'HEAD' }],
    [get('com.acme:lib')],
    [
      { kind: 'promote', ...VERSION, to: 'releases' },
      { ...PURGE, repository: 'releases' },
    ],
    [
      { kind: 'delete', via: 'command', ...VERSION },
      { kind: 'restore', ...VERSION },
    ],
    [{ kind: 'restart', how: 'kill', privateGroups: [] }],
  ].flatMap((use) => {
    const job = (build) =>
      [artifact, 'com.acme:lib'].flatMap((artifact) =>
        deploy().map((step) => ({ ...step, by: 'ci', artifact, build })),
      )
    const takeBack = (via) => ({ kind: 'delete', via, ...VERSION, by: 'ci' })
    return [
      ...job('first'),
      ...use,
      ...['http', 'purge', 'command', 'modules'].map(takeBack),
      ...job('second'),
      { kind: 'delete', via: 'modules', ...VERSION },
    ]
  }),
  claims: [
    { kind: 'versions', by: 'admin', repository: 'public', artifact },
    ...deploy(),
    ...ARTIFACTS.map((artifact) => get(artifact, '1.10')),
    set('central', { allow: ['com.acme'] }),
    ...ARTIFACTS.map((artifact) => get(artifact, '2.0')),
    set('central', { allow: [] }),
    ...ARTIFACTS.map((artifact) => get(artifact, '1.2')),
    ...reads('admin'),
  ],
  'the end of a claim, and private groups': [
    ...deploy(),
    PURGE,
    { kind: 'removeClaim', target: artifact },
    get(artifact, '1.10'),
    ...deploy(),
    { kind: 'removeClaim', target: 'com.acme' },
    get(artifact, '1.10'),
    get('com.acme:lib'),
    { kind: 'restart', how: 'stop', privateGroups: ['com.acme'] },
    get('com.acme:lib'),
    get('com.acme:lib', '2.0'),
  ],

  'the rule that a group which was fetched before is not claimed': [
    get(artifact, '1.10'),
    ...deploy(),
    ...ARTIFACTS.map((artifact) => get(artifact, '2.0')),
  ],
}

function withoutMetadata(build = 'first'): Step[] {
  return EXTENSIONS.map((extension) => ({ kind: 'put', ...JAR, extension, build }))
}

function reads(by: string): Step[] {
  return ['staging', 'public'].flatMap((repository) => [
    ...['GET', 'HEAD', 'sha1'].map((via) => ({ ...get(artifact), by, repository, via })),
    { kind: 'versions', by, repository, artifact },
    { kind: 'search', by, repository, artifact },
    { kind: 'listing', ...VERSION, by, repository },
  ])
}

/** Each finds the version absent. */
function writes(by: string): Step[] {
  return [
    { kind: 'restore', ...VERSION, by },
    { kind: 'put', ...JAR, by },
    { kind: 'uploadForm', ...VERSION, by, build: 'first' },
    { kind: 'promote', ...VERSION, by, repository: 'releases', to: 'staging' },
    [
      ...staged('a', by),
      ...['publishStage', 'dropStage'].map((kind) => ({ kind, by, stage: 'a' })),
    ],
  ].flatMap((steps) => [steps, PURGE].flat())
}
