import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { bytesOf, filesIn, jarPath, sha256, startNode } from '../../backup/fixture.ts'
import { aether } from '../../cli/fixture.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { startProvider } from './provider.ts'

test('a node that is salvaged without its control state serves its files from the store', async () => {
  await startProvider()
  const cwd = temporaryDirectory()
  writeFileSync(join(cwd, 'aether.toml'), '[storage]\ns3 = "s3://bucket/chunks"\n')
  const original = await startNode(cwd, { cwd })
  const { data } = original.server
  const content = bytesOf('a', 200_000)
  await original.deploy(jarPath('a'), content)
  const chunks = () => filesIn(join(data, 'chunks')).filter((path) => /\w{64}$/.test(path))
  await expect.poll(chunks, { timeout: 120_000 }).toEqual([])
  await original.server.stop()
  rmSync(join(data, 'consensus'), { recursive: true })

  const copy = join(cwd, 'copy')
  const { stdout } = await aether(['salvage', copy, '--data', data, '--json'])
  expect(JSON.parse(stdout)).toMatchObject({ control: 'lost', lostFiles: [] })
  const salvaged = await startNode(cwd, { cwd, data: copy })
  expect(await salvaged.digest(jarPath('a'))).toBe(sha256(content))
})
