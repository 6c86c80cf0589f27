/** Sequences for the model of whole versions: random ones, and those in which a server once failed. */
import * as fc from 'fast-check'
import { expectAgreement } from '../agreement.ts'
import { fields, inOrder, repeated, sometimes, step, weighted } from '../arbitraries.ts'
import { set } from '../steps.ts'
import { expectedState, isPossible, newSite, RULES } from './model.ts'
import { REQUESTS, realState } from './requests.ts'
import {
  APP,
  EXTRAS,
  LIB,
  LIBRARY_VERSIONS,
  PARSER,
  PLUGIN,
  PRODUCT_VERSIONS,
  RANGES,
  SECRET,
} from './universe.ts'

const VERSIONS = {
  newModel: () => ({ outside: newSite() }),
  rules: RULES,
  requests: REQUESTS,
  isPossible,
  expectedState,
  realState,
}

export function expectVersionsAgree(steps, nodeCount = 1): Promise<void> {
  return expectAgreement([{ kind: 'prepare' }, ...steps], nodeCount, VERSIONS)
}

const PUBLISH = { kind: 'publish', by: 'admin' }
const CLEAN_UP = { kind: 'cleanUp', repository: 'releases' }
const DELETE_CHAIN = { kind: 'delete', repository: 'releases', name: 'com.acme.chain' }
const WITHOUT_STAGING = ['releases', 'central']

const pick = fc.constantFrom
const named = (artifacts, versions) =>
  fc.tuple(pick(...artifacts), pick(...versions)).map((it) => it.join(':'))
const dependencyOn = (...artifacts) =>
  named(artifacts, [...LIBRARY_VERSIONS, ...Object.keys(RANGES)])
const repository = pick('releases', 'releases', 'staging')
const by = pick('admin', 'ci')
const library = named([LIB, LIB, LIB, SECRET], LIBRARY_VERSIONS)
const product = named([APP, PLUGIN], PRODUCT_VERSIONS)
const contents = {
  extra: pick(...EXTRAS),
  packs: pick(undefined, undefined, undefined, 'flaw', 'unreadable'),
}
const ofLibrary = { ...contents, needs: dependencyOn(PARSER) }
const ofProduct = { ...contents, needs: dependencyOn(LIB, LIB, LIB, SECRET, PARSER) }
const newLibrary = step('release', { repository, name: library, ...ofLibrary })

const members = pick(
  WITHOUT_STAGING,
  ['staging', ...WITHOUT_STAGING],
  ['releases', 'staging', 'central'],
)
const proxyRules = fields({ minAge: pick(null, '7d'), refuse: pick(null, ['critical']) })

const change = fields({ repository, name: library }).chain((target) =>
  weighted(
    [2, newLibrary],
    [3, inOrder(step('delete', target), sometimes(step('release', { ...target, ...ofLibrary })))],
    [2, step('block', { name: fc.oneof(library, named([PARSER], LIBRARY_VERSIONS)) })],
    [2, step('set', { repository: 'public', settings: fields({ members }) })],
    [2, step('set', { repository: 'central', settings: proxyRules })],
    [1, step('promote', { name: library })],
    [2, inOrder(step('unblockAll'), step('cleanUp', { repository }))],
  ),
)

const deployed = fields({ repository, name: product }).chain((target) =>
  inOrder(
    step('release', { ...target, ...ofProduct }),
    repeated(inOrder(change, step('check', { by, ...target })), 2),
    step(pick('overwrite', 'promote', 'block'), target),
    step('delete', target),
    sometimes(step('restore', target)),
    step('unblockAll'),
  ),
)

const staged = product.chain((name) =>
  inOrder(
    step('release', { repository: 'stage', name, ...ofProduct }),
    change,
    step('publish', { by, failOn: 'high' }),
    step('publish', { by, failOn: pick('high', undefined), allowUnchecked: true }),
    step('dropStage'),
    step('overwrite', { repository: 'releases', name }),
  ),
)

const race = inOrder(
  step('stageChain', { needs: dependencyOn(LIB) }),
  step('together', {
    steps: pick([PUBLISH, DELETE_CHAIN], [PUBLISH, CLEAN_UP]),
    isMidway: fc.boolean(),
  }),
  step('dropStage'),
  fc.constant([DELETE_CHAIN]),
)

export async function versionSequenceOf(seed: number) {
  const episode = weighted([4, deployed], [3, staged], [1, race])
  const sequence = inOrder(repeated(newLibrary, 6), repeated(episode, 8))
  return (await fc.sample(fc.noBias(sequence), { seed, numRuns: 1 }))[0]
}

const SHOP = `${APP}:5.0`
const TOOL = `${PLUGIN}:5.0`
const FLAW = `${PARSER}:1.2`
const on = (kind, name, more = {}) => ({ kind, repository: 'releases', name, ...more })
const release = (name, needs?, more = {}) => on('release', name, { needs, ...more })
const stage = (name, needs?, more = {}) => release(name, needs, { repository: 'stage', ...more })
const check = (name) => on('check', name, { by: 'ci' })
const GATE = { kind: 'publish', by: 'ci', failOn: 'high' }
const DROP = { kind: 'dropStage' }

export const KNOWN_FAULTS = {
  'a gate passes only what it has checked': [
    release(`${SECRET}:1.2`),
    ...[`${PARSER}:[1,2)`, `${SECRET}:1.2`, `${SECRET}:2.0`].flatMap((it) => [
      stage(SHOP, it),
      GATE,
      DROP,
    ]),
    stage(TOOL, FLAW),
    GATE,
    DROP,
    stage(SHOP, undefined, { extra: 'dist.zip', packs: 'unreadable' }),
    GATE,
    { ...GATE, allowUnchecked: true },
    stage(TOOL, `${PARSER}:2.0`),
    GATE,
  ],
  'a range is judged by the version that builds get': [
    release(`${LIB}:1.2`, FLAW),
    release(`${LIB}:1.10`),
    release(`${LIB}:2.0`, undefined, { repository: 'staging' }),
    release(SHOP, `${LIB}:[1,3)`),
    set('public', { members: WITHOUT_STAGING }),
    on('block', `${LIB}:1.10`),
    check(SHOP),
    release(TOOL, `${PARSER}:[1,3)`),
    set('central', { minAge: '7d' }),
    check(TOOL),
  ],
  'a version is judged again when its dependency is replaced': [
    release(`${LIB}:1.2`),
    release(SHOP, `${LIB}:1.2`),
    on('delete', `${LIB}:1.2`),
    release(`${LIB}:1.2`, FLAW),
    check(SHOP),
  ],
  'a clean-up keeps what a stage needs, and a deleted dependency stops its publication': [
    release(`${LIB}:1.2`),
    release(`${LIB}:2.0`),
    stage(SHOP, `${LIB}:1.2`),
    CLEAN_UP,
    on('delete', `${LIB}:1.2`),
    PUBLISH,
    on('restore', `${LIB}:1.2`),
    PUBLISH,
  ],
  'a delete during a publication takes all modules or none': [
    { kind: 'stageChain' },
    { kind: 'together', steps: [PUBLISH, DELETE_CHAIN], isMidway: true },
  ],
  'every rule covers the files without Maven names': [
    set('central', { minAge: '7d', refuse: ['critical'] }),
    ...[APP, PLUGIN].flatMap((artifact) => [
      release(`${artifact}:5.0`, undefined, {
        repository: 'staging',
        extra: 'jars/extra.jar',
        packs: 'flaw',
      }),
      ...['promote', 'overwrite', 'delete', 'restore', 'block', 'unblockAll'].map((kind) =>
        on(kind, `${artifact}:5.0`),
      ),
      check(`${artifact}:5.0`),
      release(`${artifact}:5.1`),
      CLEAN_UP,
      // A restored version stays, but a new copy of it does not.
      ...['delete', 'promote'].map((kind) => on(kind, `${artifact}:5.0`)),
      CLEAN_UP,
    ]),
  ],
}
