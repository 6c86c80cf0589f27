import { expect, onTestFinished, test } from 'vitest'
import { RESOURCE_NAME } from '../../../../src/base/names.ts'
import { Side } from './sides.ts'

/** A build that asks for these files with the token from its settings. */
const BUILD = `
  const { readFileSync } = require('node:fs')
  const token = /password=(.*)/.exec(readFileSync(process.env.SBT_CREDENTIALS, 'utf8'))[1]
  for (const path of process.argv.slice(1)) {
    fetch(process.env.AETHER_SERVER + '/repository/public/' + path, {
      headers: { Authorization: 'Bearer ' + token },
    }).then((answer) => answer.text())
  }`

test('a recording reports its own files, whatever the site had before', async () => {
  const side = await Side.start()
  onTestFinished(() => side.stop())
  for (const name of ['a', 'b', 'c']) await side.client.put(`releases/files/${name}.txt`, name)
  const record = (...names: string[]) => {
    const paths = names.map((name) => `files/${name}.txt`)
    return side.json('mirror', 'record', 'site', '--', process.execPath, '-e', BUILD, ...paths)
  }
  expect(await record('a', 'b', 'absent')).toMatchObject({ recorded: 2, files: 2, notes: [] })
  const together = await Promise.all([record('b', 'c'), record('b')])
  expect(together.map(({ recorded }) => recorded)).toEqual([2, 1])
  const notes = [expect.stringContaining('sent no requests to this server')]
  expect(await record()).toMatchObject({ recorded: 0, files: 3, notes })
})

test('recordings that start together each get their own token', async () => {
  const side = await Side.start()
  onTestFinished(() => side.stop())
  const send = (method: string, path: string, body?: string) =>
    fetch(`${side.server.url}/api/v1/${path}`, {
      method,
      headers: { Authorization: `Bearer ${side.server.token}` },
      body,
    })
  // The longest site name makes the longest token name.
  const body = JSON.stringify({ site: 's'.repeat(40) })
  const started = await Promise.all(
    Array.from({ length: 32 }, () => send('POST', 'mirror/recordings', body)),
  )
  expect(started.map(({ status }) => status)).toEqual(started.map(() => 201))
  const names = await Promise.all(started.map(async (answer) => (await answer.json()).name))
  expect(new Set(names).size).toBe(started.length)
  for (const name of names) expect(name).toMatch(RESOURCE_NAME)
  const ended = await Promise.all(names.map((name) => send('DELETE', `mirror/recordings/${name}`)))
  expect(ended.map(({ status }) => status)).toEqual(ended.map(() => 200))
})
