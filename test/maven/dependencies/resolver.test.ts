import { expect, test, vi } from 'vitest'
import { Resolver } from '../../../src/maven/dependencies/resolver.ts'
import { readNamedFiles } from '../../../src/maven/read/stored-versions.ts'
import { openLifecycle, unwrap } from '../lifecycle-fixture.ts'

async function openWithMany() {
  const opened = await openLifecycle()
  const settings = { type: 'hosted', versions: 'any', adminOnly: false }
  const names = Array.from({ length: 20 }, (_, at) => `hosted${at}`)
  opened.repositories.use(names.map((name) => ({ name, settings })))
  const resolver = new Resolver(opened)
  const read: string[] = []
  /** Returns the repositories whose files a build gets. */
  async function find(artifactDirectory: string) {
    const files = await resolver.files(artifactDirectory, '1', ({ name: repository }) => {
      read.push(repository)
      return readNamedFiles(opened, { repository, artifactDirectory }, '1')
    })
    return [...new Set(unwrap(files).map(({ repository }) => repository))]
  }
  return { ...opened, find, read }
}

test('reads only the repositories that have the organisation, and looks that up once', async () => {
  const { deploy, find, read, tree } = await openWithMany()
  for (const name of ['org.lib:a:1', 'org.lib.more:b:1']) await deploy(name, { to: 'hosted7' })
  expect(await find('org/lib/a')).toEqual(['hosted7'])
  using has = vi.spyOn(tree, 'has')
  expect(await find('org/lib/more/b')).toEqual(['hosted7'])
  expect(read).toEqual(['hosted7', 'hosted7'])
  expect(has).not.toHaveBeenCalled()
})

test('finds a library in a repository that has only just gained the organisation', async () => {
  const { deploy, find } = await openWithMany()
  expect(await find('org/lib/a')).toEqual([])
  await deploy('org.lib:b:1', { to: 'hosted3' })
  expect(await find('org/lib/b')).toEqual(['hosted3'])
})
