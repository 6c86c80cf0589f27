import { expect, test } from 'vitest'
import { missingMethods } from '../../../src/platform/launch/module-methods.disk.ts'
import { writeJar } from '../../cli/fixture.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const directory = temporaryDirectory()

async function lacked(
  main: string,
  attribute = 'Slice-Main: main.mjs',
): Promise<readonly string[]> {
  const manifest = `Manifest-Version: 1.0\nSlice-Artifact: g:orders:1\n${attribute}\n\n`
  const files = { 'META-INF/MANIFEST.MF': manifest, 'main.mjs': main }
  return missingMethods(await writeJar(directory, 'orders.jar', files), ['place', 'get-order'])
}

test('names the methods that a module mentions nowhere', async () => {
  expect(await lacked('export const slice = { methods: { placeOrder() {} } }')).toEqual([
    'place',
    'get-order',
  ])
  expect(
    await lacked('export const slice = { methods: { place() {}, "get-order"() {} } }'),
  ).toEqual([])
})

test('says nothing of what it cannot know', async () => {
  expect(await lacked("import { methods } from './methods.mjs'")).toEqual([])
  expect(await lacked('', 'Main-Class: Orders')).toEqual([])
})
