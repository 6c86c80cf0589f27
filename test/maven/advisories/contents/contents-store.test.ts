import { expect, test } from 'vitest'
import { VALUE_BYTES_MAX } from '../../../../src/base/port.ts'
import {
  compressJson,
  joinLists,
  listsOf,
} from '../../../../src/maven/advisories/contents/contents-store.ts'
import { parseGav } from '../../../../src/maven/model/coordinates.ts'
import { noise } from '../../protocol/client.ts'

const needed = (name: string, ...chain: string[]) => {
  return { ...parseGav(name), evidence: 'dependency', chain }
}
const analysisOf = (components) => ({ components, unidentified: [], gaps: [], awaited: [] })

test('versions whose modules go with them share the list of their other dependencies', () => {
  const [first, second] = ['1.1', '1.2'].map((version) => {
    const core = `com.acme:core:${version}`
    const analysis = analysisOf([needed('org.log:core:2', core), needed(core)])
    const lists = listsOf(analysis, version)
    expect(joinLists([...lists.values()], version)).toEqual({ ...analysis, inputs: [] })
    return [...lists.keys()]
  })
  expect(first[0]).toBe(second[0])
  expect(first[1]).not.toBe(second[1])
})

test('a list that is too long for one value is stored in several', () => {
  const components = Array.from({ length: 3_000 }, (_, at) =>
    needed(`g:a${at}:2`, noise(150, `${at}`).toString('hex')),
  )
  const lists = [...listsOf(analysisOf(components), '1').values()]
  expect(Math.max(...lists.map((list) => compressJson(list).length))).toBeLessThan(VALUE_BYTES_MAX)
  expect(joinLists(lists, '1').components).toHaveLength(components.length)
})
