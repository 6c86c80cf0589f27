import { expect, test } from 'vitest'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { classFor, Instance, moduleJar, prepared, writeJar } from './jars.ts'

test("Java gets the instance's directories, unless the blueprint sets others", async () => {
  const jar = await writeJar(['Main-Class: Main'], [['Main.class', classFor(8)]])
  const propertiesWith = async (JAVA_TOOL_OPTIONS, env = {}) => {
    const options = { temporary: '/own', data: '/data', env: { ...env, JAVA_TOOL_OPTIONS } }
    return (await prepared(jar, options)).args.filter((it) => it.startsWith('-D'))
  }
  expect(await propertiesWith('-Xshare:off')).toEqual([
    '-Djava.io.tmpdir=/own',
    '-Duser.home=/data',
  ])
  expect(await propertiesWith('-Xshare:off -Duser.home=/a', { TMPDIR: '/b' })).toEqual([
    '-Djava.io.tmpdir=/b',
  ])
})

/** docs/platform/typescript.md says which of these ways to sync work. */
const SYNCS = `
  import fs from 'node:fs'
  import { tmpdir } from 'node:os'
  import { DatabaseSync } from 'node:sqlite'
  const outcome = (write) => {
    try { write(); return 'works' } catch (error) { return error.code }
  }
  export default () => Response.json({
    temporary: outcome(() => fs.writeFileSync(tmpdir() + '/a', '')),
    directory: tmpdir(),
    flush: outcome(() => fs.writeFileSync('a', 'a', { flush: true })),
    flag: outcome(() => fs.writeFileSync('a', 'a', { flag: 'as' })),
    sqlite: outcome(() => new DatabaseSync('db').exec('create table if not exists a (b)')),
  })`

test('a JavaScript slice has its temporary directory, and syncs its data without fsync', async () => {
  const [temporary, data] = [temporaryDirectory(), temporaryDirectory()]
  const instance = await Instance.start(await prepared(await moduleJar(SYNCS), { temporary, data }))
  const outcomes = await (await fetch(instance.url)).json()
  await instance.stop()
  expect(outcomes).toEqual({
    temporary: 'works',
    directory: temporary,
    flush: 'ERR_ACCESS_DENIED',
    flag: 'works',
    sqlite: 'works',
  })
})
