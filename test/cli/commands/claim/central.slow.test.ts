/** The check against Central on a real node, with and without listings. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { listingsOf } from '../../../support/fixture/central-listings.ts'
import { pomOf, temporaryDirectory } from '../../fixture.ts'
import { Publisher, Side } from '../mirror/sides.ts'

const PARENT =
  '<parent><groupId>org.kit</groupId><artifactId>parent</artifactId><version>1</version></parent>'

let node: Side
let central: Publisher

beforeEach(async () => {
  ;[node, central] = await Promise.all([Side.start(), Publisher.start()])
  await node.json('repo', 'add', 'central', ...central.upstream.publicFlags)
})

afterEach(() => Promise.all([node.stop(), central.upstream.close()]))

function list(...paths: string[]) {
  for (const [path, body] of listingsOf(paths)) central.upstream.answer(path, { body })
}

/** Runs `aether deploy` for a jar whose POM has a parent. */
function upload(groupId: string) {
  const cwd = temporaryDirectory()
  writeFileSync(join(cwd, 'kit.jar'), 'ours')
  writeFileSync(
    join(cwd, 'kit.pom'),
    pomOf(groupId, 'kit', '1-acme').replace('</project>', `${PARENT}$&`),
  )
  central.artifact('org.kit:parent:1', '<packaging>pom</packaging>')
  return node.run(['deploy', 'kit.jar', '--pom', 'kit.pom'], { cwd })
}

test('a download waits for the answer, and a deploy does not', async () => {
  const { jar, pom } = central.artifact('org.kit:kit:2')
  list(jar, pom)
  const asked = Promise.withResolvers<() => void>()
  central.upstream.stream('org/kit/', (_, response) =>
    asked.resolve(() => response.end(listingsOf([pom]).get('org/kit/'))),
  )
  const patched = pomOf('org.kit', 'kit', '1-acme').replace('</project>', `${PARENT}$&`)
  expect(
    (await node.client.put('releases/org/kit/kit/1-acme/kit-1-acme.pom', patched)).status,
  ).toBe(201)
  const answer = await asked.promise
  const download = node.get(jar)
  expect((await node.json('claim', 'list')).claims).toContainEqual(
    expect.objectContaining({ target: 'org.kit.*', check: 'unanswered' }),
  )
  answer()
  expect(await download).toBe('org.kit:kit:2')
  await expect
    .poll(async () => (await node.run(['audit'])).stdout)
    .toMatch(/claim-check .*share .*org.kit:kit with central/)
})

test('a hanging Central does not delay the shutdown', async () => {
  const asked = Promise.withResolvers<void>()
  central.upstream.stream('org/kit/', () => asked.resolve())
  await node.client.put('releases/org/kit/kit/1/kit-1.jar', 'ours')
  await asked.promise
  const { claims } = await node.json('claim', 'list', 'org.kit:kit')
  expect(claims.map(({ check }) => check)).toEqual(['unanswered', 'unanswered'])
})

test('aether deploy claims no organisation, and has nothing to say after an answer', async () => {
  list(central.artifact('org.open:lib:1').pom)
  const claims = async () => (await node.json('claim', 'list', 'com.vendor')).claims
  await node.client.put('releases/com/vendor/sdk/kit/0/kit-0.jar', 'earlier')
  await expect.poll(async () => (await claims())[0].check).toBe('absent')
  expect(await upload('com.vendor.sdk')).toMatchObject({ exitCode: 0, stderr: '' })
  expect(await claims()).toMatchObject([
    { target: 'com.vendor.sdk', check: 'absent' },
    { target: 'com.vendor.sdk:kit', check: 'absent' },
  ])
})

test('without listings, aether deploy prints the command that opens the library', async () => {
  const { jar } = central.artifact('com.vendor.sdk:kit:2')
  const { exitCode, stderr } = await upload('com.vendor.sdk')
  expect(exitCode).toBe(0)
  expect(stderr).toContain('builds get nothing of com.vendor.sdk from central')
  expect(stderr).toContain('aether claim add com.vendor\n')
  expect(await node.get(jar)).toBe(404)
  const [, target, upstream] = /aether claim share '(.*)' --with (.*)/.exec(stderr)
  await node.json('claim', 'share', target, '--with', upstream)
  expect(await node.get(jar)).toBe('com.vendor.sdk:kit:2')
})

test('without listings, nobody is advised to share the groupId of aether run', async () => {
  expect(await upload('run')).toMatchObject({ exitCode: 0, stderr: '' })
  const { findings } = JSON.parse((await node.run(['doctor', '--json'])).stdout)
  expect(findings.filter(({ check }) => check === 'claims')).toMatchObject([{ status: 'ok' }])
})
