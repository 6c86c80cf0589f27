import { readdirSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import {
  makeTemporaryDirectory,
  removeTemporaryDirectories,
} from '../../../src/platform/agent/temporary-directories.disk.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

test('a temporary directory is private, and stays only while its instance is in use', async () => {
  const root = temporaryDirectory()
  await removeTemporaryDirectories(root, () => false)
  const used = await makeTemporaryDirectory(root, 'shop.web.2', undefined)
  writeFileSync(join(await makeTemporaryDirectory(root, 'shop.web.1', undefined), 'state'), '')
  expect(statSync(used).mode & 0o777).toBe(0o700)
  await removeTemporaryDirectories(root, (id) => id === 'shop.web.2')
  expect(readdirSync(dirname(used))).toEqual(['shop.web.2'])
})
