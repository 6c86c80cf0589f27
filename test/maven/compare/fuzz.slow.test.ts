import * as fc from 'fast-check'
import { beforeAll, expect, test } from 'vitest'
import { ClassOutline } from '../../../src/api-types/compare.ts'
import { compareApis } from '../../../src/maven/compare/classes/api-changes.ts'
import { Hierarchy } from '../../../src/maven/compare/classes/hierarchy.ts'
import { readClasses } from '../../../src/maven/compare/classes/jar-classes.ts'
import { compareLinks } from '../../../src/maven/compare/classes/linkage.ts'
import { parseClass } from '../../../src/maven/compare/classes/parse-class.ts'
import { rounds, SEED } from '../../support/fixture/seed.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { zipOf } from '../search/on-nodes/fixture.ts'
import { archiveOf, classesOf, compile, noPause } from './fixture.ts'

const SAMPLE = `public class Sample extends Thread implements Comparable<Sample> {
  public interface Part { void größe𝒳(); }
  protected static long total = 12345678901L;
  public int compareTo(Sample other) {
    int i = 0;
    i += 1000;
    switch (i) { case 1: case 2: case 3: total++; }
    switch (i) { case 1: case 9999: total--; }
    try { Part part = Sample::new; part.größe𝒳(); } catch (Error e) { new Sample(); }
    return (new Part[1][1] + "" + Part.class).length();
  }
}`

let sample: Buffer

beforeAll(async () => {
  sample = new Map(await compile(temporaryDirectory(), { 'Sample.java': SAMPLE })).get(
    'Sample.class',
  )
}, 120_000)

const edits = fc.array(fc.tuple(fc.noBias(fc.nat()), fc.nat(255)), { minLength: 1, maxLength: 4 })

function damage(original: Buffer, changes): Buffer {
  const bytes = Buffer.from(original)
  for (const [position, value] of changes) bytes[position % bytes.length] = value
  return bytes
}

test('every truncated class is rejected', () => {
  for (let length = 0; length < sample.length; length++) {
    expect(parseClass(sample.subarray(0, length), 'code')).toBeUndefined()
  }
})

test('a damaged class is either rejected, or can be compared and linked', async () => {
  const intact = new Map([['Sample', parseClass(sample, 'code').outline]])
  const outcomes = new Set()
  const property = fc.property(edits, async (changes) => {
    const parsed = parseClass(damage(sample, changes), 'code')
    outcomes.add(parsed === undefined)
    if (parsed === undefined) return
    const outline = ClassOutline.parse(parsed.outline)
    const classes = new Map([[outline.name, outline]])
    await compareApis(intact, classes, noPause)
    expect(await compareApis(classes, classes, noPause)).toMatchObject({ breaking: [], added: [] })
    const hierarchy = new Hierarchy(intact, classes)
    expect([...compareLinks(parsed, hierarchy, hierarchy)].filter((it) => it?.isNew)).toEqual([])
  })
  await fc.assert(property, { seed: SEED, numRuns: rounds(3_000, 60_000) })
  expect(outcomes.size).toBe(2)
}, 300_000)

test('a damaged jar never yields a different class', async () => {
  const jar = await zipOf({ 'Sample.class': sample })
  const intact = (await classesOf(jar)).classes.get('Sample')
  const property = fc.property(edits, async (changes) => {
    const read = await readClasses(await archiveOf(damage(jar, changes)), noPause)
    for (const outline of read.value?.classes.values() ?? []) expect(outline).toEqual(intact)
  })
  await fc.assert(property, { seed: SEED, numRuns: rounds(500, 6_000) })
})
