import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { distanceM } from '../../../src/cache/redis/sorted-sets/geo-position.ts'
import { SEED } from '../../support/fixture/seed.ts'
import { seededRandom } from '../../support/twin/random.ts'
import { Place, type RawClient, requestOf } from './place.ts'

const place = new Place()
let client: RawClient

beforeAll(() => place.start())
beforeEach(async () => {
  client = place.client()
  await client.ask('flushall')
})
afterAll(() => place.end())

test('places are found again where they were put', async () => {
  const cities = ['13.361389', '38.115556', 'Palermo', '15.087269', '37.502669', 'Catania']
  expect(await client.ask('geoadd', 'a', ...cities)).toBe(':2')
  expect(await client.ask('zscore', 'a', 'Palermo')).toBe('$16 3479099956230698')
  expect(await client.ask('geodist', 'a', 'Palermo', 'Catania', 'km')).toBe('$8 166.2742')
  expect(await client.ask('geohash', 'a', 'Palermo', 'x')).toBe('*2 $11 sqc8b49rny0 $-1')
  expect(await client.ask('geopos', 'a', 'x', 'Palermo')).toMatch(
    /^\*2 \*-1 \*2 \$\d+ 13\.36138933897\d* \$\d+ 38\.11555639549\d*$/,
  )
  const around = ['fromlonlat', '15', '37', 'byradius', '200', 'km', 'asc']
  expect(await client.ask('geosearch', 'a', ...around, 'withdist', 'withhash')).toBe(
    '*2 *3 $7 Catania $7 56.4413 :3479447370796909 *3 $7 Palermo $8 190.4424 :3479099956230698',
  )
})

test('a search finds what is in the area and nothing else, also at the edges of the map', async () => {
  const seed = SEED
  const random = seededRandom(seed)
  const between = (low: number, high: number) => low + random() * (high - low)
  const positions = Array.from({ length: 3_000 }, () => ({
    longitude: between(-180, 180),
    latitude: between(-85, 85),
  }))
  const args = positions.flatMap(({ longitude, latitude }, at) => [
    ...[`${longitude}`, `${latitude}`, `${at}`],
  ])
  client.send(requestOf('geoadd', 'a', ...args))
  expect(await client.reply()).toBe(':3000')
  for (let round = 0; round < 100; round++) {
    const center = { longitude: between(-180, 180), latitude: between(-85, 85) }
    const radiusM = 10 ** between(4, 7.5)
    const area = [`${center.longitude}`, `${center.latitude}`, 'byradius', `${radiusM}`, 'm']
    const reply = await client.ask('geosearch', 'a', 'fromlonlat', ...area)
    const found = new Set(
      reply
        .split(' ')
        .filter((it) => /^\d+$/.test(it))
        .map(Number),
    )
    for (const [at, position] of positions.entries()) {
      const partOfRadius = distanceM(center, position) / radiusM
      // Places are kept to within a metre.
      if (Math.abs(partOfRadius - 1) < 0.001) continue
      expect(found.has(at), `seed ${seed}, ${area}, ${at}`).toBe(partOfRadius < 1)
    }
  }
})
