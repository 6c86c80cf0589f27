import { createHook } from 'node:async_hooks'
import { writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { inspectJar } from '../../../src/platform/launch/jar.disk.ts'
import { jarOf } from '../../support/fixture/jar.ts'
import { classFor, writeJar } from './jars.ts'

async function countFileOperations(work) {
  let count = 0
  const init = (_, type) => {
    if (type.startsWith('FSREQ')) count++
  }
  const hook = createHook({ init }).enable()
  await work().finally(() => hook.disable())
  return count
}

test("a jar's directory is read in one piece, and again only if the file has changed", async () => {
  const classes = Array.from({ length: 1_000 }, (_, n) => [`a/C${n}.class`, ''])
  const manifest = ['Main-Class: Main', 'Build-Jdk-Spec: 21']
  const jar = await writeJar(manifest, [...classes, ['Main.class', classFor(17)]])
  expect(await countFileOperations(() => inspectJar(jar))).toBeLessThan(30)
  expect(await countFileOperations(() => inspectJar(jar))).toBeLessThan(5)
  expect(await inspectJar(jar)).toMatchObject({ value: { javaLeast: 17, buildJdk: 21 } })

  writeFileSync(jar, await jarOf(['Main-Class: Main'], [['Main.class', classFor(25)]]))
  expect(await inspectJar(jar)).toMatchObject({ value: { javaLeast: 25, buildJdk: undefined } })
})

test.each([
  ['dev/aether/slice/AetherClient.class', classFor(25), 25],
  ['dev/aether/slice/AetherClient.class', classFor(17), 17],
  ['BOOT-INF/lib/aether-slice-0.13.0.jar', '', 25],
  ['BOOT-INF/lib/aether-slice-0.12.0.jar', '', 17],
  ['BOOT-INF/lib/other-aether-slice-1.0.jar', '', 11],
])('the Java library in %s counts for the Java version', async (name, bytes, javaLeast) => {
  const jar = await writeJar(
    ['Main-Class: Main'],
    [
      ['Main.class', classFor(11)],
      [name, bytes],
    ],
  )
  expect(await inspectJar(jar)).toMatchObject({ value: { javaLeast } })
})
