/** Apache Kafka from Maven Central: its tools, and a broker on loopback. */
import { type ChildProcess, spawn } from 'node:child_process'
import { hash } from 'node:crypto'
import { once } from 'node:events'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePort } from '../../support/fixture/port.ts'
import { Maven, type Run, run } from '../../system/clients/maven.ts'
import { type Access, WireClient } from './wire-client.ts'

export const KAFKA_VERSION = '4.4.0'

/** A JVM that lives for seconds is faster without the optimising compiler. */
export const SHORT_LIVED = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-Xmx256m']

const QUIET = '-Dorg.slf4j.simpleLogger.defaultLogLevel=error'
const PLAIN_LOGIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required'

/** Has Maven fetch the broker and the tools; they are kept from run to run. */
export async function kafkaClassPath(): Promise<string> {
  const libraries = [
    `org.apache.kafka:kafka_2.13:${KAFKA_VERSION}`,
    `org.apache.kafka:kafka-tools:${KAFKA_VERSION}`,
    'org.slf4j:slf4j-simple:1.7.36',
  ]
  const kept = join(tmpdir(), `aether-test-kafka-${hash('sha1', libraries.join())}`)
  if (!fs.existsSync(kept)) {
    const directory = fs.mkdtempSync(`${kept}-`)
    const fetched = await new Maven(directory, 'http://127.0.0.1:1').fetchLibraries(libraries)
    if (!fs.existsSync(kept)) fs.renameSync(join(fetched, '..'), kept)
    fs.rmSync(directory, { recursive: true })
  }
  return join(kept, '*')
}

/** Kafka's command-line tools, set up for the brokers of one cluster. */
export class KafkaTools {
  readonly #command: readonly string[]
  readonly #connection: readonly string[]
  readonly #directory: string

  constructor(
    classPath: string,
    directory: string,
    brokers: readonly Access[],
    { properties = [], jvmFlags = SHORT_LIVED } = {},
  ) {
    const [{ username, password }] = brokers
    const file = join(fs.mkdtempSync(join(directory, 'kafka-')), 'client.properties')
    const lines = [
      'security.protocol=SASL_PLAINTEXT',
      'sasl.mechanism=PLAIN',
      `sasl.jaas.config=${PLAIN_LOGIN} username="${username}" password="${password}";`,
      ...properties,
    ]
    fs.writeFileSync(file, lines.join('\n'))
    const servers = brokers.map(({ host, port }) => `${host}:${port}`).join(',')
    this.#command = [...jvmFlags, QUIET, '-cp', classPath]
    this.#connection = ['--bootstrap-server', servers, '--command-config', file]
    this.#directory = directory
  }

  /** `line` is a class below `org.apache.kafka.tools`, and its arguments. */
  run(line: string): Promise<Run> {
    return run('java', this.#argumentsOf(line), { cwd: this.#directory })
  }

  /** Starts a tool, and passes on each line that it prints. */
  start(line: string, onLine: (printed: string) => void): ChildProcess {
    const child = spawn('java', this.#argumentsOf(line), { stdio: ['ignore', 'pipe', 'inherit'] })
    createInterface(child.stdout).on('line', onLine)
    return child
  }

  #argumentsOf(line: string): string[] {
    const [tool, ...rest] = line.split(' ')
    return [...this.#command, `org.apache.kafka.tools.${tool}`, ...this.#connection, ...rest]
  }
}

/** Ends a program, and resolves when all that it has printed has been read. */
export async function endProgram(child: ChildProcess, signal: NodeJS.Signals = 'SIGTERM') {
  if (child.exitCode !== null || child.signalCode !== null) return
  child.kill(signal)
  await once(child, 'close')
}

/** One broker with SASL PLAIN. Resolves when it takes logins. */
export async function startKafka(
  directory: string,
  { settings = [], jvmFlags = SHORT_LIVED } = {},
) {
  const classPath = await kafkaClassPath()
  const port = await freePort(2)
  const home = fs.mkdtempSync(join(directory, 'broker-'))
  const file = join(home, 'server.properties')
  const lines = [
    'process.roles=broker,controller',
    'node.id=1',
    `controller.quorum.voters=1@127.0.0.1:${port + 1}`,
    'controller.listener.names=CONTROLLER',
    `listeners=SASL_PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${port + 1}`,
    'listener.security.protocol.map=SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
    'inter.broker.listener.name=SASL_PLAINTEXT',
    'sasl.enabled.mechanisms=PLAIN',
    'sasl.mechanism.inter.broker.protocol=PLAIN',
    `listener.name.sasl_plaintext.plain.sasl.jaas.config=${PLAIN_LOGIN} username="test" password="test" user_test="test";`,
    `log.dirs=${join(home, 'data')}`,
    'offsets.topic.replication.factor=1',
    'offsets.topic.num.partitions=1',
    'group.initial.rebalance.delay.ms=0',
    ...settings,
  ]
  fs.writeFileSync(file, lines.join('\n'))
  const format = ['kafka.tools.StorageTool', 'format', '-t', 'AAAAAAAAAAAAAAAAAAAAAg', '-c', file]
  const formatted = await run('java', [...SHORT_LIVED, '-cp', classPath, ...format], { cwd: home })
  if (formatted.code !== 0) throw new Error(formatted.output)
  const child = spawn('java', [...jvmFlags, QUIET, '-cp', classPath, 'kafka.Kafka', file], {
    cwd: home,
    stdio: 'ignore',
  })
  const access: Access = { host: '127.0.0.1', port, username: 'test', password: 'test' }
  while (!(await takesLogins(access))) {
    if (child.exitCode !== null) throw new Error(`Kafka has ended with ${child.exitCode}`)
    await sleep(200)
  }
  return { access, pid: child.pid, close: () => endProgram(child, 'SIGKILL') }
}

export async function takesLogins(access: Access): Promise<boolean> {
  const client = await WireClient.logIn(access).catch(() => undefined)
  client?.close()
  return client !== undefined
}
