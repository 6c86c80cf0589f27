/** librdkafka and Kafka's own tools, against one real node. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { NO_TRANSACTIONS } from '../../../src/messaging/kafka/unsupported.ts'
import { batchHeader } from '../../../src/messaging/records/index.ts'
import { isInstalled, missingMaven, run } from '../../system/clients/maven.ts'
import { endProgram, KafkaTools, kafkaClassPath, SHORT_LIVED } from './apache-kafka.ts'
import { KafkaSite } from './kafka-site.ts'
import { WireClient } from './wire-client.ts'

const CODECS = ['gzip', 'snappy', 'lz4', 'zstd']
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'
const aether = new KafkaSite()

beforeAll(() => aether.start(['n1']))
afterAll(() => aether.close())

async function compressionOf(topic: string) {
  const client = await WireClient.logIn(aether.access(), 12)
  const topics = [{ topic, partitions: [{ partitionMaxBytes: 1 }] }]
  const { responses } = await client.ask('Fetch', { topics })
  client.close()
  return batchHeader(responses[0].partitions[0].records).compression
}

describe.skipIf(!isInstalled('kcat', '-V') && !isRequired)('librdkafka', () => {
  async function kcat(line: string) {
    const { host, port, username, password } = aether.access()
    const login = `-X security.protocol=SASL_PLAINTEXT -X sasl.mechanism=PLAIN -X sasl.username=${username} -X sasl.password=${password}`
    const args = `-q -b ${host}:${port} ${login} ${line}`.split(' ')
    const { code, output } = await run('kcat', args, { cwd: aether.site.directory })
    expect(code, output).toBe(0)
    return output
  }

  test.each(CODECS)('produces idempotently with %s, and consumes in a group', async (codec) => {
    const lines = Array.from(
      { length: 5_000 },
      (_, index) => `line ${index} ${'of text '.repeat(9)}\n`,
    )
    writeFileSync(join(aether.site.directory, 'lines'), lines.join(''))
    await kcat(`-P -t c-${codec} -z ${codec} -X enable.idempotence=true -X linger.ms=200 -l lines`)
    expect(await compressionOf(`c-${codec}`)).toBe(codec)
    const consume = `-G g-${codec} -X auto.offset.reset=earliest -X fetch.wait.max.ms=50 -X check.crcs=true -e c-${codec}`
    expect(await kcat(consume)).toBe(lines.join(''))
    expect(await kcat(consume)).toBe('')
  })
})

describe.skipIf(missingMaven() !== undefined && !isRequired)("Kafka's tools", () => {
  let classPath: string

  beforeAll(async () => {
    classPath = await kafkaClassPath()
  }, 600_000)

  async function tool(line: string, ...properties: string[]) {
    const { directory } = aether.site
    // The first tool archives its classes for the others.
    const archive = `-XX:SharedArchiveFile=${join(directory, 'tools.jsa')}`
    const jvmFlags = [...SHORT_LIVED, archive, '-XX:+AutoCreateSharedArchive', '-Xlog:disable']
    const tools = new KafkaTools(classPath, directory, [aether.access()], { properties, jvmFlags })
    return (await tools.run(line)).output
  }

  test('create, describe, change and delete a topic', async () => {
    const create = 'TopicCommand --create --topic a --partitions 2 --replication-factor 3'
    expect(await tool(`${create} --config retention.ms=5000`)).toContain('Created topic a')
    await tool('TopicCommand --alter --topic a --partitions 3')
    await tool('ConfigCommand --alter --topic a --add-config cleanup.policy=compact')
    const described = await tool('TopicCommand --describe --topic a')
    expect(described).toMatch(/PartitionCount: 3.*cleanup.policy=compact/)
    expect(described).toContain('retention.ms=5000')
    await tool('TopicCommand --delete --topic a')
    expect((await tool('TopicCommand --list')).split('\n')).not.toContain('a')
  })

  test('produce, consume in a group, show its lag and reset it', async () => {
    await tool('VerifiableProducer --topic b --max-messages 10')
    const consume = 'consumer.ConsoleConsumer --topic b --group readers --from-beginning'
    expect(await tool(`${consume} --max-messages 3`)).toMatch(/^0\n1\n2\n/m)
    const groups = 'consumer.group.ConsumerGroupCommand'
    expect(await tool(`${groups} --describe --group readers`)).toMatch(/readers +b +0 +3 +10 +7/)
    await tool(`${groups} --reset-offsets --group readers --topic b --to-offset 8 --execute`)
    expect(await tool(`${consume} --max-messages 2`)).toMatch(/^8\n9\n/m)
    expect(await tool(`${groups} --list`)).toContain('readers')
    expect(await tool(`${groups} --delete --group readers`)).toContain('was successful')
  })

  test.each(CODECS)('the Java producer compresses with %s', async (codec) => {
    const line = `ProducerPerformance --topic j-${codec} --num-records 2000 --record-size 500`
    const properties = [`compression.type=${codec}`, 'batch.size=500000']
    expect(await tool(`${line} --throughput -1`, ...properties)).toContain('2000 records sent')
    expect(await compressionOf(`j-${codec}`)).toBe(codec)
  })

  test('are told what is not supported', async () => {
    const produce = 'ProducerPerformance --topic t --num-records 1 --record-size 1 --throughput -1'
    expect(await tool(`${produce} --transactional-id one`)).toContain(NO_TRANSACTIONS)
    const consume = 'consumer.ConsoleConsumer --topic t --max-messages 1'
    expect(await tool(consume, 'group.protocol=consumer')).toContain('group.protocol=classic')
  })

  test('the share consumer logs that it is not supported', async () => {
    const jvmFlags = [...SHORT_LIVED, '-Dorg.slf4j.simpleLogger.logFile=System.out']
    const tools = new KafkaTools(classPath, aether.site.directory, [aether.access()], { jvmFlags })
    const lines: string[] = []
    const child = tools.start('consumer.ConsoleShareConsumer --topic t', (line) => lines.push(line))
    onTestFinished(() => endProgram(child, 'SIGKILL'))
    await expect
      .poll(() => lines.join(), { timeout: 120_000 })
      .toContain('does not support the share group protocol')
  })
})
