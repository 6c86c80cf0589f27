import { expect, test } from 'vitest'
import {
  configuresClassSharing,
  jvmOptions,
  objectLayoutOf,
  userJvmOptions,
} from '../../../src/platform/launch/jvm-options.ts'

function options(megabytes, own = '', version = 21) {
  const given = userJvmOptions({ JAVA_TOOL_OPTIONS: own }, version)
  return jvmOptions(megabytes * 1_024 ** 2, version, given)
}

test('Java is fitted to the memory limit', () => {
  expect(options(256)).toEqual(expect.arrayContaining(['-Xmx102m', '-XX:TieredStopAtLevel=1']))
  expect(options(512)).toEqual(expect.arrayContaining(['-Xmx320m', '-XX:+UseSerialGC']))
  expect(options(512)).toContain('-XX:MaxRAM=512m')
  expect(options(8_192).join(' ')).toMatch(/-Xmx6144m(?!.*SerialGC)/)
  expect(options(512, '', 40)[0]).toBe('-XX:+IgnoreUnrecognizedVMOptions')
})

test.each([
  ['-Xms128m', ['-Xms32m']],
  ['-Xmx100m', ['-Xmx320m']],
  ['"-Xmx100m"', ['-Xmx320m']],
  ['-XX:MaxHeapSize=100m', ['-Xmx320m']],
  ['-XX:MaxRAMPercentage=75', ['-Xmx320m']],
  ['-XX:InitialRAMPercentage=25', ['-Xms32m']],
  ['-XX:MinRAMPercentage=50 -XX:SoftMaxHeapSize=100m -XX:MaxMetaspaceSize=99m', []],
  ['-XX:+UseZGC', ['-XX:+UseSerialGC']],
  ['-XX:+UseMaximumCompactionOnSystemGC', []],
  ['-XX:+HeapDumpOnOutOfMemoryError -XX:OnOutOfMemoryError="echo -Xmx"', []],
  ['-XX:-ExitOnOutOfMemoryError', ['-XX:+ExitOnOutOfMemoryError']],
  ['-XX:Tier4CompileThreshold=1000', ['-XX:Tier4CompileThreshold=150000']],
  ["-Dchild.options='-Xmx1g -XX:+UseG1GC' -Dcache.HeapSize=5", []],
])('%s replaces %j and nothing else', (own, replaced) => {
  expect(options(512, own)).toEqual(options(512).filter((option) => !replaced.includes(option)))
})

test("our heap sizes never contradict the user's", () => {
  expect(options(512, '-Xms400m')).toContain('-Xmx400m')
  expect(options(512, '-Xmx16m')).toContain('-Xms16m')
})

test("options are read from all of Java's variables, and from files of the instance", () => {
  const env = { JDK_JAVA_OPTIONS: '@./jvm.txt', _JAVA_OPTIONS: '-Xss1m' }
  const files = new Map([['jvm.txt', '# -Xmx1g\n-XX:+UseG1GC # pauses\n']])
  expect(userJvmOptions(env, 17, files)).toEqual(['-XX:+UseG1GC', '-Xss1m'])
  expect(userJvmOptions(env, 8, files)).toEqual(['-Xss1m'])
})

test('only an option for class data ends the sharing of classes', () => {
  expect(configuresClassSharing(['-XX:+AutoCreateSharedArchive'])).toBe(true)
  expect(configuresClassSharing(['-Dname=SharedArchive'])).toBe(false)
})

test('the default heap leaves more room beside a Java agent', () => {
  expect(options(512, '-javaagent:/opt/otel.jar')).toContain('-Xmx224m')
  expect(options(2_048, '-javaagent:/opt/otel.jar')).toContain('-Xmx1536m')
})

const [COMPACT, WIDE] = ['-XX:+UseCompactObjectHeaders', '-XX:-UseCompressedOops']

test.each([
  [['-Xmx1g', '-XX:+UseSerialGC', '-javaagent:a.jar'], [], []],
  [[COMPACT, '-Dx=1'], [COMPACT], [COMPACT]],
  [
    ['-XX:+UseZGC', COMPACT],
    [COMPACT, WIDE],
    [COMPACT, '-XX:+UseZGC'],
  ],
  [['-XX:MaxRAM=65536m', '-Xmx40g'], [WIDE], ['-XX:MaxRAM=65536m', '-Xmx40g']],
  [['-XX:MaxRAM=65536m', '-Xmx4g'], [], []],
])('the class archive for %j is built with %j, and checked with %j', (options, dump, check) => {
  expect(objectLayoutOf(options)).toEqual({ dump, check })
})
