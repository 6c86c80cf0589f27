import { expect, onTestFinished, test } from 'vitest'
import { lookUpFiles } from '../../../../src/api-types/import.ts'
import { repositoryUrl } from '../../../../src/client/api.ts'
import { Server } from '../../../../src/client/server.ts'
import { Copies } from '../../../../src/migration/import/copies.ts'
import { StoredFiles } from '../../../../src/migration/import/stored-files.ts'
import { DEFAULT_REPOSITORIES, Targets } from '../../../../src/migration/import/target.ts'
import { Upstream } from '../../../support/fixture/upstream.ts'

test('a fetched file does not count as a cached copy when the lookup of its groupId fails', async () => {
  const remote = await Upstream.start()
  onTestFinished(() => remote.close())
  const server = new Server(`http://127.0.0.1:${remote.port}`, undefined, () => {})
  const { pathname } = new URL(repositoryUrl(server, lookUpFiles))
  remote.answer(pathname, { body: JSON.stringify({ sha1s: [], keepsHistory: true }) })
  const stored = (await StoredFiles.open(server)).value
  expect(stored).toBeInstanceOf(StoredFiles)
  remote.answer(pathname, { status: 500 })
  const targets = new Targets([...DEFAULT_REPOSITORIES, { name: 'central', type: 'proxy' }], {})
  const copies = new Copies({ server, stored, targets, proxies: ['central'] })
  const file = { path: 'com/acme/app/1/app-1.jar', origin: 'fetched' }
  expect(await copies.classify(file)).toMatchObject({ ok: false, error: { statusCode: 500 } })
})
