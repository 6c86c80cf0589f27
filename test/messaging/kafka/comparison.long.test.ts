/** The same requests, in every version, to Aether and to Apache Kafka. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { missingMaven } from '../../system/clients/maven.ts'
import { startKafka } from './apache-kafka.ts'
import { KafkaSite } from './kafka-site.ts'
import { RECORDED, RECORDED_LEVELS, transcriptsOf } from './recorded.ts'

const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'

describe.skipIf(missingMaven() !== undefined && !isRequired)('beside Apache Kafka', () => {
  const aether = new KafkaSite()
  let kafka: Awaited<ReturnType<typeof startKafka>>

  beforeAll(async () => {
    await aether.start(['n1'])
    const settings = [`log.message.timestamp.after.max.ms=${Number.MAX_SAFE_INTEGER}`]
    kafka = await startKafka(aether.site.directory, { settings })
  }, 600_000)

  afterAll(async () => {
    await kafka?.close()
    await aether.close()
  })

  test('Kafka answers as recorded for the quick tests', async () => {
    await expect(await transcriptsOf(kafka.access, RECORDED_LEVELS)).toMatchFileSnapshot(RECORDED)
  })

  test.each([1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12])(
    'Aether answers as Kafka does in version %i',
    async (level) => {
      const [ours, theirs] = await Promise.all(
        [aether.access(), kafka.access].map((access) => transcriptsOf(access, [level])),
      )
      expect(ours).toBe(theirs)
    },
  )
})
