/**
 * Sequences in which the server once differed from the model. A short random round can miss them.
 */
import { test } from 'vitest'
import { expectAgreement } from './agreement.ts'
import { ARTIFACT, deploy, get, JAR, set, VERSION } from './steps.ts'
import { EXTENSIONS } from './universe.ts'

const DELETE = { kind: 'delete', via: 'command', ...VERSION }
const RESTORE = { kind: 'restore', ...VERSION }
const BLOCK = { kind: 'block', artifact: 'com.acme:app' }
const VERSIONS = { kind: 'versions', ...ARTIFACT, repository: 'public' }
const CARRY = { kind: 'carryBundle' }
const DELIVERY = [
  ...deploy(),
  ...EXTENSIONS.map((extension) => ({
    kind: 'record',
    artifact: 'com.acme:app',
    version: '1.2',
    extension,
  })),
  CARRY,
]

const SEQUENCES = {
  'a restored backup adds no member to public': [
    set('public', { members: ['releases', 'staging'] }),
    { kind: 'addRepository', name: 'one', joinsPublic: true },
    set('public', { members: ['releases'] }),
    { kind: 'backUpAndRestore' },
  ],
  'a claim outlasts a fetch from a group below it': [
    ...deploy(),
    get('com.acme.oss:sdk'),
    get('com.acme:lib'),
  ],
  'a claim outlasts a delete, and a restored backup': [
    ...deploy(),
    DELETE,
    { kind: 'backUpAndRestore' },
    get('com.acme:app'),
    get('com.acme:lib'),
  ],
  'private groups stop fetched copies, and not imported ones': [
    get('com.acme:lib'),
    { kind: 'importIntoProxy', ...JAR, repository: 'central' },
    { kind: 'restart', how: 'stop', privateGroups: ['com.acme'] },
    get('com.acme:app'),
    get('com.acme:lib'),
  ],
  'a fetched version of our artifact is not the newest': [
    get('com.acme:app', '2.0'),
    ...deploy(),
    VERSIONS,
  ],
  'a fetched jar is not the newest while our deploy of its version is incomplete': [
    get('com.acme:app'),
    { kind: 'put', ...JAR, extension: 'pom' },
    VERSIONS,
  ],
  'a version that the metadata lacks is not the newest': [
    ...deploy(),
    { kind: 'put', ...JAR, version: '2.0' },
    VERSIONS,
  ],
  'a restore obeys the version policy': [
    ...deploy(),
    DELETE,
    set('staging', { versions: 'snapshot' }),
    RESTORE,
  ],
  'a restore obeys a block': [...deploy(), DELETE, BLOCK, RESTORE],
  'an import into a proxy obeys a block': [
    BLOCK,
    { kind: 'importIntoProxy', ...JAR, repository: 'central' },
  ],
  'a form that exceeds the quota stores nothing': [
    set('staging', { quota: 250 }),
    { kind: 'uploadForm', ...VERSION, build: 'first' },
  ],
  'a deploy is audited although its node is killed': [
    ...deploy(),
    { kind: 'restart', how: 'kill' },
  ],
  'a version that may still arrive is no 404, and those that did are audited': [
    ...DELIVERY,
    { ...get('com.acme:app', '2.0'), site: 'inside' },
  ],
  "a withdrawn release goes to the trash, and the upstream's does not take its place": [
    ...DELIVERY,
    DELETE,
    CARRY,
    { ...RESTORE, site: 'inside' },
  ],
  'a block withdraws a release, and an older bundle does not bring it back': [
    ...DELIVERY,
    BLOCK,
    CARRY,
    { kind: 'importOlderBundle', site: 'inside' },
  ],
  'a file that a bundle brings to a proxy is audited': [
    { kind: 'record', artifact: 'org.lib:core', version: '1.2', extension: 'jar' },
    CARRY,
  ],
  'a requested clean-up takes a version that has all files but no metadata': [
    ...deploy().filter(({ kind }) => kind !== 'putMetadata'),
    ...deploy('2.0'),
    { kind: 'cleanUp', repository: 'staging' },
  ],
  'a version that has all files but no metadata is promoted': [
    ...deploy().filter(({ kind }) => kind !== 'putMetadata'),
    { kind: 'promote', ...VERSION, to: 'releases' },
  ],
  'a clean-up spares what a closed network needs': [
    ...DELIVERY,
    ...deploy('2.0'),
    { kind: 'cleanUp', repository: 'staging' },
    CARRY,
  ],
}

for (const [title, steps] of Object.entries(SEQUENCES)) test(title, () => expectAgreement(steps))
