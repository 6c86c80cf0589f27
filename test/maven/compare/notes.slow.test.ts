import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import {
  compileAll,
  node,
  offer,
  pomNeeding,
  release,
  start,
  stop,
  upgrade,
} from './dependents-fixture.ts'

const SPARKLE = 'new org.glitter.fx.shine.Sparkle();'
const NAME = '"org.glitter.fx.shine.Sparkle"'

const ABSENT = {
  'org.glitter.fx.Effect': '{}',
  'org.glitter.fx.shine.Sparkle': '{}',
  'org.apache.catalina.Context': '{}',
  'org.apache.catalina.core.Listener': '{}',
  'org.apache.commons.pool.Pool': '{}',
  'org.apache.commons.codec.Codec': '{}',
}

const SOURCES = {
  'org.frame.Adapter': '{}',
  'org.frame.Facade': 'extends Adapter {}',
  'org.frame.Plugin': '{ { new org.glitter.fx.Effect(); new org.apache.commons.pool.Pool(); } }',
  'org.frame.Tomcat': '{ { new org.apache.catalina.Context(); } }',
  'org.frame.Detector': `{ String name = ${NAME}; }`,
  'com.acme.Direct': '{ { new org.frame.Adapter(); } }',
  'com.acme.Indirect': '{ { new org.frame.Facade(); } }',
}

/** New bodies of the class `Adapter`. */
const ADAPTERS = {
  plain: `{ { ${SPARKLE} } }`,
  codec: '{ { new org.apache.commons.codec.Codec(); } }',
  tomcat: '{ { new org.apache.catalina.core.Listener(); } }',
  guarded: `{ static boolean has = Boolean.getBoolean(${NAME}); { if (has) ${SPARKLE} } }`,
  afterGuard: `{ static boolean has = Boolean.getBoolean(${NAME}); { if (has) toString(); ${SPARKLE} } }`,
  otherFlag: `{ static boolean isOn = true; { if (isOn) ${SPARKLE} } }`,
}

let old: Record<string, [string, Buffer]>
let detector: [string, Buffer]
const adapters = {}

beforeAll(async () => {
  await start()
  old = await compileAll('old', { ...ABSENT, ...SOURCES })
  const sources = { ...ABSENT, 'org.frame.Detector': ADAPTERS.codec }
  detector = (await compileAll('detector', sources)).Detector
  for (const [name, body] of Object.entries(ADAPTERS)) {
    adapters[name] = (await compileAll(name, { ...ABSENT, 'org.frame.Adapter': body })).Adapter
  }
}, 120_000)

afterAll(stop)

let count = 0

/** Offers two versions of a framework that differ in `Adapter`, and releases a user of the first. */
async function prepare(adapter, { before = [], after = before, own = [], needs = [[], []] }) {
  const id = `n${count++}`
  const frame = `org.${id}:frame`
  await offer(`${frame}:1`, [old.Adapter, old.Facade, ...before], needs[0])
  await offer(`${frame}:2`, [adapters[adapter], old.Facade, ...after], needs[1])
  await release(`com.acme.${id}:shop:1`, own, [`${frame}:1`])
  return { id, frame }
}

async function check(adapter, options) {
  const { frame } = await prepare(adapter, options)
  const { answers, dependents } = await upgrade(`${frame}:2`)
  return [answers.shop, dependents.notes.length]
}

const NOTE = ['links', 1]
const ALARM = ['may-break', 0]

test('the libraries that may break are sorted by how likely a crash is', async () => {
  await offer('org.order:absent:1', [old.Detector])
  await offer('org.order:absent:2', [detector])
  await offer('org.order:mismatch:1', [old.Plugin])
  await offer('org.order:pool:1', [old.Pool])
  await offer('org.order:pool:2', [old.Effect])
  await offer('org.order:used:1', [old.Adapter])
  await offer('org.order:used:2', [adapters.codec])
  const names = ['absent', 'mismatch', 'pool', 'used'].map((it) => `org.order:${it}:1`)
  await release('com.acme.order:shop:1', [old.Direct], names)
  const { dependents } = await upgrade('org.order:absent:2', 'org.order:pool:2', 'org.order:used:2')
  expect(dependents.thirdParty).toMatchObject([
    { library: 'org.order:used:2', references: [{ isCalled: true }] },
    { library: 'org.order:mismatch:1' },
    { library: 'org.order:absent:2' },
  ])
})

describe('a new reference to an absent library', () => {
  test('is a note that fails no gate and gets no advice, if the old version referred to it too', async () => {
    await offer('org.glitter:fx:1', [old.Effect, old.Sparkle])
    const { id, frame } = await prepare('plain', { before: [old.Plugin] })
    const files = [adapters.plain, old.Plugin]
    await offer(`${frame}:3`, files, ['org.glitter:fx:1'], '<optional>true</optional>')
    const { exitCode, byName, dependents } = await upgrade(`${frame}:3`)
    expect([exitCode, byName.shop.answer, byName.shop.advice]).toEqual([0, 'links', undefined])
    expect(dependents).toMatchObject({
      thirdParty: [],
      notes: [{ library: `${frame}:3`, dependents: [`com.acme.${id}:shop:1`] }],
    })
    const { stdout } = await node.run('diff', `${frame}:3`, '--from-used')
    expect(stdout).toContain(`Note: ${frame}:3 refers to an absent library that seems optional`)
    expect(stdout).toContain('org.glitter.fx.shine.Sparkle')
  })

  test('is a note if the jar names a class of that library in a string', async () => {
    expect(await check('plain', { after: [old.Detector] })).toEqual(NOTE)
  })

  test('is a note if the old version referred to another package of that library', async () => {
    expect(await check('tomcat', { before: [old.Tomcat] })).toEqual(NOTE)
  })

  test('is an alarm if the jar does without other libraries only', async () => {
    expect(await check('plain', {})).toEqual(ALARM)
    expect(await check('codec', { before: [old.Plugin, old.Detector] })).toEqual(ALARM)
  })

  test("is an alarm in a class that the company's code uses", async () => {
    const before = [old.Plugin, old.Detector]
    expect(await check('plain', { before, own: [old.Direct] })).toEqual(ALARM)
    expect(await check('plain', { before, own: [old.Indirect] })).toEqual(ALARM)
    const { id, frame } = await prepare('plain', { before })
    await release(`com.acme.${id}:starter:1`, [old.Direct], [`${frame}:1`])
    await release(`com.acme.${id}:shop:2`, [], [`com.acme.${id}:starter:1`])
    expect((await upgrade(`${frame}:2`)).answers.shop).toBe('may-break')
  })

  test('is an alarm if the upgrade takes that library away', async () => {
    await offer('org.dropped:fx:1', [old.Effect, old.Sparkle])
    const needs = [['org.dropped:fx:1'], []]
    expect(await check('plain', { before: [old.Plugin, old.Detector], needs })).toEqual(ALARM)
  })

  test('is an alarm if the jar now requires that library, and the application excludes it', async () => {
    await offer('org.excluded:fx:1', [old.Effect, old.Sparkle])
    const needs = [[], ['org.excluded:fx:1']]
    const { id, frame } = await prepare('plain', { before: [old.Plugin], needs })
    const exclusion = '<exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion>'
    const shop = `com.acme.${id}:shop:2`
    await release(
      shop,
      [],
      [],
      pomNeeding(shop, [`${frame}:1`], `<exclusions>${exclusion}</exclusions>`),
    )
    expect((await upgrade(`${frame}:2`)).answers.shop).toBe('may-break')
  })

  test("is a note in a used class only behind that class's own test for that library", async () => {
    const own = [old.Direct]
    expect(await check('guarded', { own })).toEqual(NOTE)
    expect(await check('afterGuard', { own })).toEqual(ALARM)
    expect(await check('otherFlag', { own })).toEqual(ALARM)
  })
})
