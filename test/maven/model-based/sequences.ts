/**
 * Random sequences. One consists of episodes, whose steps mostly concern one version in one
 * repository: steps that were drawn independently would rarely meet.
 */
import * as fc from 'fast-check'
import { fields, inOrder, mostly, repeated, sometimes, step, weighted } from './arbitraries.ts'
import {
  AMPLE_QUOTA_BYTES,
  ARTIFACTS,
  EXTENSIONS,
  HOSTED,
  PROXY,
  RELEASES,
  SNAPSHOT,
  type Step,
  TOKENS,
} from './universe.ts'

const pick = fc.constantFrom
const extension = pick(...EXTENSIONS)
const smallBuild = pick('first', 'first', 'second')
const build = mostly(smallBuild, pick('large'))
const anyone = pick('ci', 'ci', 'dev', 'dev', 'anonymous', 'revoked')
const by = mostly(pick('admin'), anyone)
const subject = pick('token:ci', 'token:dev', 'authenticated', 'anonymous')
const via = mostly(pick('GET'), pick('HEAD', 'HEAD', 'sha1', 'md5', 'sha256', 'sha512'))

/** In longer sequences every artifact is claimed and most versions exist, so little happens. */
const EPISODES = 10

export async function sequenceOf(seed: number): Promise<Step[]> {
  const artifact = pick(...ARTIFACTS)
  const focus = weighted(
    [7, fields({ repository: pick('releases', 'staging'), artifact, version: pick(...RELEASES) })],
    [1, fields({ repository: pick('snapshots', 'staging'), artifact, version: SNAPSHOT })],
  )
  const sequence = repeated(focus.chain(episode), EPISODES)
  return (await fc.sample(fc.noBias(sequence), { seed, numRuns: 1 }))[0]
}

function episode(focus) {
  const release = releaseOf(focus)
  const change = weighted(
    [8, admission(focus)],
    [4, removal(focus)],
    [2, step('restore', { by, ...focus })],
    [3, restriction(focus)],
    [5, decision(focus)],
  )
  const round = inOrder(change, repeated(read(focus), 2))
  const deployed = mavenDeploy(focus)
  const restored = step('restore', { by, ...focus })
  const story = weighted(
    [3, repeated(round, 4)],
    [3, inOrder(deployed, rights(focus))],
    [2, repeated(inOrder(withoutMetadata(release), repeated(read(release), 2)), 3)],
    [2, inOrder(repeated(fetching(focus), 3), deployed, repeated(fetching(focus), 3))],
    [2, inOrder(restriction(focus), repeated(admission(focus), 4), read(focus))],
    [2, inOrder(deployed, restriction(focus), repeated(read(focus), 4), round)],
    [
      2,
      inOrder(deployed, removal(focus), fc.oneof(restriction(focus), round), restored, read(focus)),
    ],
    [
      1,
      inOrder(deployed, mavenDeploy({ ...focus, version: RELEASES.at(-1) }), round, cleanUp(focus)),
    ],
    [2, inOrder(sometimes(mavenDeploy(release)), bundles(release))],
    [3, staging(release, round)],
    [3, takingBack(release, round)],
  )
  return inOrder(
    sometimes(decision(focus)),
    story,
    mostly(inOrder(), interruption()),
    read(focus),
    mostly(relief(focus), inOrder()),
  )
}

function mavenDeploy(focus) {
  return fields({ by: pick('admin', 'admin', 'ci'), build }).map(({ by, build }) => [
    ...EXTENSIONS.map((extension) => ({ kind: 'put', by, ...focus, extension, build })),
    { kind: 'putMetadata', by, ...focus },
  ])
}

/** A deploy as sbt or curl makes it, or one that is interrupted. */
function withoutMetadata(focus) {
  return mavenDeploy(focus).map((steps) => steps.slice(0, -1))
}

/** Forms and slices name no timestamp, and the proxy takes no SNAPSHOT: they get a release. */
function admission(focus) {
  const release = releaseOf(focus)
  const { artifact, version } = release
  const repository = mostly(pick(focus.repository), pick(...HOSTED, 'team'))
  const to = focus.repository === 'staging' ? 'releases' : 'staging'
  return fc.oneof(
    mavenDeploy(focus),
    repeated(step('put', { by, ...focus, repository, extension, build }), 2),
    step('uploadForm', { by, ...release, build }),
    step('callDeploy', { ...release, extension, build }),
    step('importBatch', { ...focus, extension, build: smallBuild }),
    step('importIntoProxy', { by, artifact, version, extension, build }),
    step('promote', { by, ...focus, to }),
    inOrder(
      mavenDeploy({ ...focus, repository: to }),
      step('promote', { by, ...focus, repository: to, to: focus.repository }),
    ),
  )
}

/** A job deploys some modules, and takes them back after something may have used them. */
function takingBack(focus, round) {
  const asJob = (steps) => steps.map((step) => ({ ...step, by: 'ci' }))
  const deployed = (artifact) => mavenDeploy({ ...focus, artifact }).map(asJob)
  return inOrder(
    deployed(focus.artifact),
    sometimes(pick(...ARTIFACTS).chain(deployed)),
    sometimes(fc.oneof(read(focus), round, interruption())),
    step('delete', { by: 'ci', via: pick('modules', 'modules', 'command'), ...focus }),
    deployed(focus.artifact),
  )
}

/** Two stages compete for a version, while other things happen to it. */
function staging(focus, round) {
  const filled = (stage) =>
    fields({ by: pick('admin', 'admin', 'ci'), build, other: pick(...ARTIFACTS) }).chain(
      ({ by, build, other }) => {
        const put = (artifact) => (extension) =>
          step('putStaged', { by, stage, ...focus, artifact, extension, build })
        return inOrder(
          step('openStage', { by, stage, repository: focus.repository }),
          ...EXTENSIONS.map(put(focus.artifact)),
          sometimes(inOrder(...EXTENSIONS.map(put(other)))),
          mostly(inOrder(), step('putStaged', { by: anyone, stage, ...focus, extension, build })),
        )
      },
    )
  const end = (stage) =>
    mostly(step('publishStage', { by, stage }), step('dropStage', { by, stage }))
  return inOrder(
    filled('a'),
    sometimes(filled('b')),
    read(focus),
    sometimes(round),
    end('a'),
    repeated(read(focus), 2),
    end(pick('a', 'b', 'b')),
  )
}

function removal(focus) {
  const { repository, artifact, version } = focus
  const via = pick('http', 'command', 'purge', version === SNAPSHOT ? 'http' : 'nexus')
  return weighted(
    [5, step('delete', { by, via, ...focus })],
    [2, step('delete', { by, via, ...focus, extension })],
    [1, step('delete', { by, via: 'command', repository, artifact })],
    [1, inOrder(step('delete', { by: 'admin', via, ...focus }), step('purge', { by, ...focus }))],
  )
}

function cleanUp({ repository }) {
  return step('cleanUp', { repository })
}

function block({ artifact, version }) {
  return fc.oneof(
    step('block', { artifact }),
    step('block', { artifact, version }),
    step('block', { artifact, below: pick(...RELEASES.slice(1)) }),
    step('block', { artifact, version, build }),
  )
}

function restriction(focus) {
  return weighted(
    [4, block(focus)],
    [3, set(focus.repository, { quota: pick(1, 200, 500, 1_000, 66_000, 132_000) })],
    [1, set('staging', { versions: pick('release', 'snapshot') })],
    [1, set(focus.repository, { adminOnly: true })],
  )
}

/** Without this, restrictions would pile up until every step is refused. */
function relief({ repository }) {
  const versions = repository === 'staging' ? { versions: 'any' } : {}
  return inOrder(
    step('unblockAll'),
    set(repository, { quota: AMPLE_QUOTA_BYTES, adminOnly: false, ...versions }),
  )
}

/** Somebody gets a grant, which may just miss, and tries everything. */
function rights(focus) {
  return pick('ci', 'dev', 'dev', 'anonymous').chain((by) => {
    const holder = mostly(pick(by in TOKENS ? `token:${by}` : by), subject)
    const attempt = fc.oneof(
      read(focus),
      admission(focus),
      removal(focus),
      step('restore', { by, ...focus }),
    )
    const asHolder = (steps) => steps.map((step) => (step.by ? { ...step, by } : step))
    return inOrder(
      grant(focus, holder),
      inOrder(repeated(read(focus), 2), repeated(attempt, 4)).map(asHolder),
    )
  })
}

function grant({ repository, artifact }, subject) {
  const grant = fc.record(
    {
      subject,
      action: pick('read', 'deploy', 'delete'),
      repository: pick(repository, repository, PROXY),
      groupId: pick('com.acme', 'com.acme.oss', artifact, artifact),
    },
    { requiredKeys: ['subject', 'action'] },
  )
  return step('grant', { grant })
}

function decision(focus) {
  const members = fc.shuffledSubarray([...HOSTED, PROXY], { minLength: 2 })
  return weighted(
    [1, grant(focus, subject)],
    [1, step('revokeGrants', { subject })],
    [1, step('replaceToken', { name: pick(...Object.keys(TOKENS)) })],
    [3, set('public', { members })],
    [1, set('team', { members: mostly(members, pick(['staging', 'public'])) })],
    [1, step('addRepository', { name: pick('one', 'two'), joinsPublic: fc.boolean() })],
    [
      2,
      set(PROXY, {
        allow: pick([], ['com.acme'], ['com.acme', 'org.lib']),
        offline: pick(false, false, true),
      }),
    ],
  )
}

function interruption() {
  return fc.oneof(
    step('restart', {
      how: pick('stop', 'kill'),
      privateGroups: pick([], ['com.acme'], ['org.lib']),
    }),
    step('backUpAndRestore'),
  )
}

function read(focus, reader = { by }) {
  const repository = pick('public', 'public', 'team', focus.repository, focus.repository, PROXY)
  const artifact = { ...reader, repository, artifact: focus.artifact }
  const version = { ...artifact, version: mostly(pick(focus.version), pick(...RELEASES)) }
  return weighted(
    [4, step('download', { ...version, extension, via })],
    [2, step('versions', artifact)],
    [1, step('listing', version)],
    [1, step('search', artifact)],
  )
}

/** A build asks for something that the upstream has. */
function fetching(focus) {
  const artifact = pick(focus.artifact, ...ARTIFACTS)
  return step('download', {
    by: 'admin',
    repository: 'public',
    artifact,
    version: pick(...RELEASES),
    extension,
    via,
  })
}

function bundles(focus) {
  const { artifact, version } = focus
  const inside = { site: 'inside', by: 'admin' }
  const carried = inOrder(step('carryBundle'), repeated(read(focus, inside), 2))
  return inOrder(
    ...EXTENSIONS.map((extension) => step('record', { artifact, version, extension })),
    mostly(
      inOrder(),
      fc.oneof(
        step('put', { ...inside, by: 'ci', ...focus, extension, build }),
        step('block', { site: 'inside', artifact, version }),
      ),
    ),
    carried,
    fc.oneof(
      removal(focus),
      block(focus),
      inOrder(mavenDeploy({ ...focus, version: RELEASES.at(-1) }), cleanUp(focus)),
    ),
    carried,
    step('importOlderBundle', { site: 'inside' }),
    sometimes(step('restore', { ...inside, ...focus })),
    step('unblockAll', { site: 'inside' }),
  )
}

function set(repository: string, settings) {
  return step('set', { repository, settings: fields(settings) })
}

function releaseOf(focus) {
  return { ...focus, version: focus.version === SNAPSHOT ? RELEASES[0] : focus.version }
}
