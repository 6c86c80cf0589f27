/** Kafka's VerifiableProducer and VerifiableConsumer on three nodes, while these fail. */
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { NODES, until } from '../../platform/cluster/site.ts'
import { rounds } from '../../support/fixture/seed.ts'
import { writeServiceJar } from '../../support/fixture/service-jar.ts'
import { missingMaven } from '../../system/clients/maven.ts'
import { endProgram, KafkaTools, kafkaClassPath } from './apache-kafka.ts'
import { KafkaSite } from './kafka-site.ts'

const PARTITIONS = 3

/** So many messages are sent each second, and acknowledged and consumed in each state of the cluster. */
const PROGRESS = rounds(100, 300)

/** Nothing is given up, and a silent node is left soon. */
const PROPERTIES = [
  'enable.idempotence=true',
  'retries=2147483647',
  'delivery.timeout.ms=600000',
  'max.block.ms=600000',
  'request.timeout.ms=10000',
]

const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'

describe.skipIf(missingMaven() !== undefined && !isRequired)('three nodes', () => {
  const aether = new KafkaSite()
  const { site } = aether
  let tools: KafkaTools

  beforeAll(async () => {
    const classPath = await kafkaClassPath()
    await aether.start(NODES, `partitions = ${PARTITIONS}`)
    const brokers = NODES.map((id) => aether.access(id))
    tools = new KafkaTools(classPath, site.directory, brokers, { properties: PROPERTIES })
  }, 600_000)

  afterAll(() => aether.close())

  /** Runs a producer and a group of two consumers during `disturb`, and checks what they report. */
  async function verify(topic: string, disturb: (progress: () => Promise<void>) => Promise<void>) {
    const acknowledged = new Map<string, string>()
    const consumed = new Map<string, string>()
    const faults = []
    let rebalances = 0
    let repeats = 0
    const producer = tools.start(
      `VerifiableProducer --topic ${topic} --throughput ${PROGRESS} --repeating-keys 10`,
      (line) => {
        const event = JSON.parse(line)
        if (event.name === 'producer_send_error') faults.push(event)
        if (event.name !== 'producer_send_success') return
        const place = `${event.partition}@${event.offset}`
        if (acknowledged.has(place)) faults.push({ twiceAcknowledged: place })
        acknowledged.set(place, event.value)
      },
    )
    const consume = `VerifiableConsumer --topic ${topic} --group-id ${topic} --group-protocol classic --verbose`
    const consumers = [1, 2].map(() =>
      tools.start(consume, (line) => {
        const event = JSON.parse(line)
        if (event.name === 'partitions_assigned') rebalances++
        if (event.name !== 'record_data') return
        const place = `${event.partition}@${event.offset}`
        if (consumed.has(place)) repeats++
        if ((consumed.get(place) ?? event.value) !== event.value) faults.push({ changed: place })
        consumed.set(place, event.value)
      }),
    )
    onTestFinished(async () => {
      for (const child of [producer, ...consumers]) await endProgram(child, 'SIGKILL')
    })
    const progress = async () => {
      const wanted = acknowledged.size + PROGRESS
      await until(() => acknowledged.size >= wanted && consumed.size >= wanted)
    }
    await until(() => rebalances >= consumers.length)
    await progress()
    const [rebalancesBefore, repeatsBefore] = [rebalances, repeats]
    await disturb(progress)
    await endProgram(producer)
    await until(() => consumed.size >= acknowledged.size)

    expect(faults).toEqual([])
    expect([...acknowledged].filter(([place, value]) => consumed.get(place) !== value)).toEqual([])
    expect(new Set(consumed.values()).size).toBe(consumed.size)
    for (let partition = 0; partition < PARTITIONS; partition++) {
      const places = [...consumed.keys()].filter((place) => place.startsWith(`${partition}@`))
      expect(places).toEqual(places.map((_, offset) => `${partition}@${offset}`))
      const values = places.map((place) => Number(consumed.get(place)))
      expect(values).toEqual(values.toSorted((a, b) => a - b))
    }
    return { rebalances: rebalances - rebalancesBefore, repeats: repeats - repeatsBefore }
  }

  async function restore(): Promise<void> {
    await site.restore()
    await aether.serving()
  }

  test('lose, double and reorder nothing while each is killed, then all, and each is cut off', async () => {
    await verify('failures', async (progress) => {
      for (const id of NODES) {
        await site.switchOff(id)
        await progress()
        await restore()
      }
      await Promise.all(NODES.map((id) => site.switchOff(id)))
      await restore()
      await progress()

      for (const id of NODES) {
        for (const other of NODES)
          if (other !== id) site.arena.proxy.setBoth(id, other, { kind: 'cut' })
        await progress()
        await restore()
      }
      await progress()
    })
  }, 600_000)

  test('upgrade the service and restart without a rebalance or a repeated message', async () => {
    const noticed = await verify('upgrades', async (progress) => {
      await aether.run('deploy', await writeServiceJar(site.directory, 'messaging', '9.0.0'))
      await aether.run('infra', 'upgrade', 'messaging', '9.0.0')
      await progress()
      for (const node of site.arena.nodes()) {
        await node.stop()
        await restore()
        await progress()
      }
    })
    expect(noticed).toEqual({ rebalances: 0, repeats: 0 })
  }, 600_000)
})
