import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Actor, startCompany } from '../../../node/access/fixture.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'
import { hostedWith } from '../../advisories/contents/fixture.ts'
import { found, publish } from './fixture.ts'

const EVENTUALLY = { timeout: 60_000, interval: 200 }

test('a restored server builds its index, which no backup has', async () => {
  const [source, target] = await Promise.all([startCompany(), startCompany()])
  await publish(source.admin, 'com.acme:kept:1', { classes: ['com.acme.Survivor'] })
  expect(await found(source.admin, 'Survivor')).toHaveLength(1)
  expect(await found(target.admin, 'Survivor')).toEqual([])
  const directory = join(temporaryDirectory(), 'backup')
  await source.admin.ok(`backup create ${directory}`)
  await new Actor(target.server.url, target.admin.token, source.admin.home).ok(
    `backup restore ${directory}`,
  )
  const restored = source.admin.at(target.server.url)
  await expect.poll(() => found(restored, 'Survivor'), EVENTUALLY).toEqual(['com.acme:kept:1'])
  expect(await hostedWith(restored, 'com.acme:kept')).toEqual(['kept 1: itself'])
  await Promise.all([source.server.stop(), target.server.stop()])
})
