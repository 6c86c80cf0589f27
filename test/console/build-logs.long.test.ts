/** Build errors and `aether why` give the true cause first, for the logs of real builds. */
import { beforeAll, expect, test } from 'vitest'
import { aether } from '../cli/fixture.ts'
import { type Actor, addLocalUser, startCompany } from '../node/access/fixture.ts'
import { buildLogs } from '../support/fixture/build-logs.ts'
import { fill, press, signIn } from './admin-fixture.ts'
import { mention, openConsole, see } from './fixture.ts'
import { deploy, pomOf } from './sample.ts'

let admin: Actor

beforeAll(async () => {
  ;({ admin } = await startCompany())
  const deleted = ['com.acme:oldlib:1.0', 'com.acme:acme-parent:1', 'com.acme:bom:1.0']
  const blocked = ['com.acme:old:1.0', 'com.acme:oldlib:1.1', 'com.acme:acme-parent:2']
  const others = ['com.acme:sdk:1.0', 'com.acme:tax:1.0', 'com.acme:money:1.0']
  for (const name of [...deleted, ...blocked, ...others]) {
    await deploy(admin, name, { '.jar': 'a', '.pom': pomOf(name) })
  }
  await deploy(admin, 'com.vendor:nopom:1.0', { '.jar': 'a' })
  for (const name of deleted) await admin.ok(`delete ${name}`)
  for (const name of blocked) await admin.ok(`block ${name} --reason leaks`)
  await admin.ok('grant group:devs deploy')
  const bob = await addLocalUser(admin, 'bob --member-of devs')
  await bob.ok('token create narrow --personal --role read --group org.other')
})

/** The causes that depend on the server. `read-log.test.ts` has the others. */
const CAUSES = {
  blocked: mention('com.acme:old:1.0', 'blocked', 'leaks'),
  'bom-deleted': mention('admin', 'deleted', 'com.acme:bom:1.0'),
  conflict: mention('admin', 'deployed', 'tax-1.0'),
  deleted: mention('admin', 'deleted', 'com.acme:oldlib:1.0'),
  'denied-token': /token '?narrow\b.*(allowed|permission)/,
  'failed-range': mention('public', 'com.acme:sdk 1.0', '[2,3)'),
  'limited-token': mention('token', 'not read'),
  'missing-classifier': mention('type jar', 'classifier linux', 'jar, pom'),
  'missing-plugin': mention('gradle.plugin:1.0', 'not', 'public'),
  'missing-type': mention('no', 'type zip'),
  'misspelt-repository': mention('no repository', 'maven-relases'),
  'no-pom': mention('type pom', 'jar', 'Gradle', 'sbt'),
  'other-blocked': mention('com.acme:oldlib:1.1', 'blocked'),
  'parent-blocked': mention('com.acme:acme-parent:2', 'blocked'),
  'parent-deleted': mention('admin', 'deleted', 'com.acme:acme-parent:1'),
  revoked: mention('token', 'revoked'),
  'snapshot-in-releases': /\b400\b.*release versions/,
  unknown: mention('build', 'stopped'),
  typo: /\bpublic\b.* sdk\?/,
  'unknown-repository': /maven-public .*exist|no repository .maven-public/,
  'unseen-range': /com.acme:money 1.0.* token .*valid/,
  'upstream-down': /\b503\b/,
  'wrong-path': /com.acme:sdk:1.0.* not a repository/,
}

function knownLogs() {
  const logs = buildLogs(admin.url)
  const { name, text } = logs.find(({ name }) => name === 'maven-3.10-range_revoked.txt')
  const errorsAlone = { name, cause: 'unseen-range', text: text.replace(/^(?!\[ERROR).*\n/gm, '') }
  const denied = logs.find(({ cause }) => cause === 'denied-token')
  const misspelt = {
    ...denied,
    cause: 'unknown-repository',
    text: denied.text.replaceAll('/public', '/maven-public'),
  }
  const typo = { name: 'typo', cause: 'typo', text: 'com.acme:sdx:1.0' }
  return [...logs, errorsAlone, misspelt, typo].filter(({ cause }) => cause in CAUSES)
}

test('the page names the cause first, and lists tokens only if nothing else explains it', async () => {
  const page = await openConsole(admin.url, '/why', { refusals: [404] })
  await signIn(page, 'bob')
  for (const { name, cause, text } of new Map(knownLogs().map((it) => [it.cause, it])).values()) {
    await page.getByLabel('Error message, URL or coordinates').waitFor()
    await page.reload()
    await fill(page, { 'Error message, URL or coordinates': text })
    await press(page, 'Explain')
    const card = page.locator('.card', { hasText: /Why a \w+ fails|What the log shows/ }).first()
    expect.soft(await card.locator('strong').first().textContent(), name).toMatch(CAUSES[cause])
    if (cause === 'limited-token' || cause === 'unseen-range') {
      await see(card, 'token narrow', 'limited')
    } else expect.soft(await card.textContent(), name).not.toMatch(/Your token|The request went to/)
  }
})

test('aether why gives the same causes', async () => {
  for (const { name, cause, text } of knownLogs()) {
    const { stdout, stderr } = await aether(['why', text], { env: admin.env })
    expect.soft((stdout + stderr).split('\n')[0], name).toMatch(CAUSES[cause])
    if (!name.startsWith('maven')) expect.soft(stdout, name).not.toContain('Maven')
  }
})
