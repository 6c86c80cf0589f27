/** Kafka Streams, Quarkus and the OpenTelemetry agent, as teams run them: beside a staging copy. */
import { once } from 'node:events'
import { chmodSync, globSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { Maven, missingMaven } from '../system/clients/maven.ts'
import { quarkusJar } from '../system/clients/quarkus.ts'
import { build, springBootJar } from '../system/clients/spring.ts'
import { Traffic } from './cluster/traffic.ts'
import { TeamNode } from './team-node.ts'

/** Counts words in RocksDB, in the default state directory of Kafka Streams. */
const WORDS = `package com.example;

import com.sun.net.httpserver.HttpServer;
import java.net.InetSocketAddress;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.QueryableStoreTypes;

public class Words {
  public static void main(String[] args) throws Exception {
    var settings = new Properties();
    for (var key : List.of("bootstrap.servers", "security.protocol", "sasl.mechanism", "sasl.jaas.config")) {
      settings.put(key, System.getenv("KAFKA_" + key.toUpperCase().replace('.', '_')));
    }
    try (var admin = Admin.create(settings)) {
      admin.createTopics(List.of(new NewTopic("words", 1, (short) 1)));
    }
    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    settings.put("application.id", "words");
    settings.put("commit.interval.ms", "100");
    settings.put("session.timeout.ms", "10000");
    settings.put("default.key.serde", Serdes.StringSerde.class);
    settings.put("default.value.serde", Serdes.StringSerde.class);
    var builder = new StreamsBuilder();
    builder.stream("words").groupByKey().count(Materialized.as("counts"));
    var streams = new KafkaStreams(builder.build(), settings);
    streams.start();
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));

    var port = Integer.parseInt(System.getenv("PORT"));
    var server = HttpServer.create(new InetSocketAddress("127.0.0.1", port), 0);
    server.createContext("/", exchange -> {
      var path = exchange.getRequestURI().getPath().split("/");
      Object response;
      try {
        response = switch (path[1]) {
          case "add" -> producer.send(new ProducerRecord<>("words", path[2], "")).get();
          case "count" -> streams.store(StoreQueryParameters.fromNameAndType(
              "counts", QueryableStoreTypes.keyValueStore())).get(path[2]);
          default -> streams.state();
        };
      } catch (Exception failure) {
        response = failure;
      }
      var body = String.valueOf(response).getBytes();
      exchange.sendResponseHeaders(streams.state().isRunningOrRebalancing() ? 200 : 503, body.length);
      exchange.getResponseBody().write(body);
      exchange.close();
    });
    server.start();
  }
}
`

const AGENT = 'io.opentelemetry.javaagent:opentelemetry-javaagent:2.20.1'
const SLOWLY = { timeout: 180_000, interval: 500 }
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'

describe.skipIf(missingMaven() !== undefined && !isRequired)(
  'real services',
  { timeout: 1_200_000 },
  () => {
    const node = new TeamNode()

    beforeAll(async () => {
      await node.start()
      for (const service of ['caching', 'messaging']) await node.ok(`infra install ${service}`)
    })

    afterAll(() => node.run('stop'))

    /** Applies the blueprint `name`, whose only slice serves `/<name>/`. */
    function release(name, coordinates, { service, health }) {
      const slice = coordinates.split(':')[1]
      return node.apply(
        name,
        `environment = "${name.endsWith('-staging') ? 'staging' : 'default'}"
      requires = ["http-routing", "${service}"]
      [slices."${coordinates}"]
      health = "${health}"
      start_timeout = "10m"
      [routing]
      "/${name}/*" = "${slice}"`,
      )
    }

    async function store(jar, coordinates, suffix = '') {
      const [group, artifact, version] = coordinates.split(':')
      const path = [...group.split('.'), artifact, version, `${artifact}-${version}${suffix}.jar`]
      const url = `${node.server.url}/repository/releases/${path.join('/')}`
      expect((await fetch(url, { method: 'PUT', body: readFileSync(jar) })).status).toBe(201)
    }

    /** Stores one jar as two versions. */
    async function deploy(jar, artifact, suffix) {
      for (const version of ['1.0', '1.1'])
        await store(jar, `com.example:${artifact}:${version}`, suffix)
    }

    async function expectNoCrashAndDelete(...blueprints) {
      for (const name of blueprints) {
        const { instances } = await node.json(`blueprint status ${name}`)
        expect(instances).toMatchObject([{ state: 'healthy', restarts: 0 }])
        await node.ok(`blueprint delete ${name}`)
      }
    }

    test('Kafka Streams keeps its counts through an update, beside its staging copy', async () => {
      const dependencies = ['org.apache.kafka:kafka-streams', 'org.slf4j:slf4j-simple']
      await deploy(await build({ name: 'words', dependencies, source: WORDS }), 'words')
      const options = { service: 'messaging', health: '/state' }
      const expectCount = (name, count) =>
        expect.poll(() => node.get(`/${name}/count/tea`), SLOWLY).toBe(`${count}`)
      await release('words', 'com.example:words:1.0', options)
      await release('words-staging', 'com.example:words:1.1', options)
      for (const name of ['words', 'words', 'words-staging']) await node.get(`/${name}/add/tea`)
      await expectCount('words', 2)

      await release('words', 'com.example:words:1.1', options)
      await node.get('/words/add/tea')
      await expectCount('words', 3)
      await expectCount('words-staging', 1)
      await expectNoCrashAndDelete('words', 'words-staging')
    })

    test('Quarkus uses Redis without settings through an update, beside its staging copy', async () => {
      await deploy(await quarkusJar(), 'visits', '-runner')
      const withoutClassifier = await node.run('run com.example:visits:1.0')
      expect(withoutClassifier.stderr).toContain('"com.example:visits:1.0:runner"')
      const options = { service: 'caching', health: '/q/health' }
      await release('visits', 'com.example:visits:1.0:runner', options)
      await release('visits-staging', 'com.example:visits:1.1:runner', options)
      expect(await node.get('/visits/count/home')).toBe('1')

      const traffic = new Traffic([`${node.router}/visits/count/other`])
      onTestFinished(() => traffic.end())
      await release('visits', 'com.example:visits:1.1:runner', options)
      await traffic.more()
      expect(await traffic.end()).toEqual([])
      expect(await node.get('/visits/count/home')).toBe('2')
      expect(await node.get('/visits-staging/count/home')).toBe('1')
      await expectNoCrashAndDelete('visits', 'visits-staging')
    })

    test('Spring Boot runs with one command, and an agent from the repository exports its traces', async () => {
      const exported = []
      const collector = createServer(async (request, response) => {
        exported.push(`${request.url} ${await text(request)}`)
        response.end()
      })
      await once(collector.listen(0, '127.0.0.1'), 'listening')
      onTestFinished(() => collector.close())
      const libraries = await new Maven(node.directory, node.server.url).fetchLibraries([AGENT])
      await store(globSync(libraries)[0], AGENT)
      const agent = join(node.directory, 'opentelemetry-javaagent.jar')
      await node.ok(`resolve ${AGENT} --repository releases -o`, agent)
      chmodSync(agent, 0o644)

      const env = [
        `JAVA_TOOL_OPTIONS=-javaagent:${agent}`,
        'OTEL_SERVICE_NAME=greeting',
        `OTEL_EXPORTER_OTLP_ENDPOINT=http://127.0.0.1:${collector.address().port}`,
      ].flatMap((variable) => ['--env', variable])
      const { stdout } = await node.ok('run --start-timeout 10m', await springBootJar(), ...env)
      const [address] = /http:\S+\/greeting\//.exec(stdout)
      expect(await (await fetch(address)).text()).toBe('hello from 1.0')
      expect((await node.ok('logs greeting')).stdout).toContain('Started Greeting')
      expect(await node.get('/greeting/slow')).toBe('at last')
      const hasTrace = () => exported.some((it) => /^\/v1\/traces .*GET \/slow/s.test(it))
      await expect.poll(hasTrace, SLOWLY).toBe(true)
      await expectNoCrashAndDelete('greeting')
    })
  },
)
