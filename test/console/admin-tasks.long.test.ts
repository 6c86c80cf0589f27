/** The tasks of an application, in a browser. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { startCompany } from '../node/access/fixture.ts'
import { programOf, Witness } from '../platform/tasks/program.ts'
import { moduleJarOf } from '../support/fixture/jar.ts'
import { rows } from './admin-fixture.ts'
import { checkPage, openConsole, see } from './fixture.ts'

test('shows which task a rollout is waiting for, its result and its output, also to a viewer', async () => {
  const { admin } = await startCompany('')
  const witness = new Witness()
  const blueprint = `[blueprint]
    name = "shop"
    [slices."com.acme:web:1"]
    memory = "128MB"
    env = { WITNESS = "${await witness.listen()}" }
    [before_rollout]
    args = ["wait"]`
  writeFileSync(join(admin.home, 'web.jar'), await moduleJarOf(programOf(1)))
  writeFileSync(join(admin.home, 'shop.toml'), blueprint)
  await admin.ok('deploy web.jar --group com.acme --artifact web --version 1')
  await admin.ok('blueprint apply shop.toml --no-wait')
  const { id, release } = await witness.next()

  const page = await openConsole(admin.url, '/applications/shop', { token: admin.token })
  await see(page, 'Revision 1', 'waiting', 'task', 'running')
  await checkPage(page, 'application-task')
  release()
  await rows(page, 'Tasks', id, 'code 0').waitFor()
  await page.getByRole('link', { name: id }).last().click()
  await see(page, 'a warning')

  const { token } = await admin.createToken('developer')
  const grants = await openConsole(admin.url, '/access/grants', { token: admin.token })
  await grants.getByRole('button', { name: 'Add viewer' }).click()
  await grants.getByLabel('Who').selectOption('token:developer')
  await grants.getByRole('textbox', { name: 'Application' }).fill('shop')
  await grants.getByRole('button', { name: 'Grant', exact: true }).click()
  await rows(grants, 'Grants', 'token:developer', 'the application shop').waitFor()
  await checkPage(grants, 'viewer-grant')

  const viewer = await openConsole(admin.url, '/applications', { token })
  await viewer.getByRole('link', { name: 'shop' }).click()
  await rows(viewer, 'Tasks', id).waitFor()
  await checkPage(viewer, 'application-viewer')
  expect(await viewer.getByRole('button', { name: /^(Update|Delete|Scale)/ }).count()).toBe(0)
  await viewer.getByRole('link', { name: 'Logs', exact: true }).click()
  await see(viewer, 'a warning')
})
