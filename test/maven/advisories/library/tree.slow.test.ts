import { expect, test } from 'vitest'
import { deploy, pomOf } from '../../../console/sample.ts'
import { startCompany } from '../../../node/access/fixture.ts'

test('a tree ends at a POM that the caller may not read, as at a missing one', async () => {
  const { admin } = await startCompany()
  for (const [name, ...dependencies] of [
    ['com.secret:core:1', 'com.secret:plan:1'],
    ['com.open:app:1', 'com.secret:core:1', 'com.secret:absent:1'],
  ]) {
    await deploy(admin, name, { '.pom': pomOf(name, '', dependencies) })
  }
  await admin.ok('block com.secret:core:1 --reason broken')
  const treeOf = async (actor, artifact) => {
    const path = `/api/v1/services/artifact-repo/dependency-tree?artifact=${artifact}&version=1`
    return JSON.parse((await actor.get(path)).text)
  }
  expect((await treeOf(admin, 'com.open:app')).entries).toMatchObject([
    { artifactId: 'core', isHere: true, blocked: { reason: 'broken' } },
    { artifactId: 'plan', depth: 1 },
    { artifactId: 'absent', isHere: false, gap: 'its POM is not here' },
  ])

  const guest = await admin.createToken('guest --role read --group com.open')
  const [hidden, absent] = (await treeOf(guest, 'com.open:app')).entries
  expect(absent).toEqual({ ...hidden, artifactId: 'absent' })
  expect(hidden.gap).toContain('permission')
  expect(await treeOf(guest, 'com.secret:core')).toMatchObject({ status: 404 })
})
