/** Build errors and `aether why` give the true cause first, for the logs of real builds. */
import { beforeAll, expect, test } from 'vitest'
import { aether } from '../cli/fixture.ts'
import { type Actor, addLocalUser, startCompany } from '../node/access/fixture.ts'
import { buildLogs } from '../support/fixture/build-logs.ts'
import { fill, press, signIn } from './admin-fixture.ts'
import { openConsole } from './fixture.ts'
import { deploy, pomOf } from './sample.ts'

let admin: Actor

beforeAll(async () => {
  ;({ admin } = await startCompany())
  for (const name of ['com.acme:sdk:1.0', 'com.acme:old:1.0']) {
    await deploy(admin, name, { '.jar': 'a', '.pom': pomOf(name) })
  }
  await admin.ok('block com.acme:old:1.0 --reason leaks')
  await admin.ok('grant group:devs deploy')
  const bob = await addLocalUser(admin, 'bob --member-of devs')
  await bob.ok('token create narrow --personal --role read --group org.other')
})

const CAUSES = {
  blocked: /com.acme:old:1.0 is blocked \(leaks\)/,
  'denied-token': /The token narrow was not allowed|the build got 403/,
  'failed-range': /is missing a version of com.acme:sdk/,
  'limited-token': /the build's token may not read it/,
  'missing-classifier': /has no file of type jar with classifier linux. It has: jar, pom/,
  'missing-type': /has no file of type zip/,
  'misspelt-repository': /There is no repository .maven-relases/,
  'no-token': /The build sent no token, or a token that is not valid/,
  'snapshot-401': /The build sent no token, or a token that is not valid/,
  'wrong-token': /The build's token is probably not valid/,
}

test('the page names the cause first, and lists tokens only if nothing else explains it', async () => {
  const page = await openConsole(admin.url, '/why', { refusals: [404] })
  await signIn(page, 'bob')
  for (const { name, cause, text } of buildLogs(admin.url)) {
    await page.getByLabel('Error message, URL or coordinates').waitFor()
    await page.reload()
    await fill(page, { 'Error message, URL or coordinates': text })
    await press(page, 'Explain')
    const card = page.locator('.card', { hasText: /Why a \w+ fails/ })
    expect.soft(await card.locator('strong').first().textContent(), name).toMatch(CAUSES[cause])
    if (cause === 'limited-token') await card.getByText('Your token narrow is limited').waitFor()
    else expect.soft(await card.textContent(), name).not.toMatch(/Your token|The request went to/)
  }
})

test('aether why gives the same causes', async () => {
  for (const { name, cause, text } of buildLogs(admin.url)) {
    if (cause === 'failed-range') continue
    const { stdout, stderr } = await aether(['why', text], { env: admin.env })
    expect.soft((stdout + stderr).split('\n')[0], name).toMatch(CAUSES[cause])
  }
})
