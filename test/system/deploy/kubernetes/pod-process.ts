/**
 * Runs the container of a pod without a container engine: its arguments, variables and volumes, as
 * its user, as process 1 and on a read-only root, in the network namespace of the pod.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, chownSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { ROOT } from '../tools.ts'
import type { PodLink } from './pod-network.ts'

/** What the Dockerfile sets. */
const IMAGE_VARIABLES = { AETHER_HOST: '0.0.0.0', AETHER_DATA: '/var/lib/aether' }

export type PodSurroundings = {
  /** Of this pod alone. */
  readonly directory: string
  /** Has a directory for each claim. */
  readonly volumes: string
  /** Has the files `hosts` and `nsswitch.conf`. */
  readonly names: string
  /** The directory of the program, by the name of its image. */
  readonly images: Readonly<Record<string, string>>
  readonly link: PodLink
  /** The data of a Secret or a ConfigMap, decoded. */
  read(kind: 'secrets' | 'configmaps', name: string): Promise<Record<string, string>>
}

export type PodProcess = {
  /** Resolves with the exit code. */
  readonly exited: Promise<number>
  signal(name: NodeJS.Signals): void
}

/** Starts `aether` with these arguments in the pod, and passes on what it writes. */
export type PodLauncher = (args: string[], write: (text: string) => void) => Promise<PodProcess>

export async function preparePod(pod, around: PodSurroundings): Promise<PodLauncher> {
  const [container] = pod.spec.containers
  const { runAsUser, runAsGroup } = pod.spec.securityContext
  const { PATH, NODE_OPTIONS } = process.env
  const env = { ...IMAGE_VARIABLES, ...(await variablesOf(pod, around)), PATH, NODE_OPTIONS }
  const readOnly = (from: string, to = from) => ['--ro-bind-try', from, to]
  const sandbox = [
    ...['/usr', '/bin', '/lib', '/lib64'].flatMap((path) => readOnly(path)),
    ...readOnly(process.execPath, '/opt/node'),
    ...readOnly(around.images[container.image], '/opt/aether'),
    ...readOnly(join(ROOT, 'node_modules'), '/opt/node_modules'),
    ...['hosts', 'nsswitch.conf'].flatMap((it) => readOnly(join(around.names, it), `/etc/${it}`)),
    ...(await mountsOf(pod, around)),
    ...`--proc /proc --dev /dev --dir /etc/aether --chdir /etc/aether`.split(' '),
    ...['/etc', '/opt', '/run', '/run/aether', '/var', '/var/lib', '/var/backups'].flatMap(
      (path) => ['--dir', path, '--chmod', '0755', path],
    ),
    ...(container.securityContext.readOnlyRootFilesystem ? ['--remount-ro', '/'] : []),
    ...`--unshare-pid --as-pid-1 --unshare-uts --hostname ${pod.metadata.name}`.split(' '),
    ...`--info-fd 3 setpriv --reuid ${runAsUser} --regid ${runAsGroup} --clear-groups`.split(' '),
  ]
  return async (args, write) => {
    const program = ['/opt/node', '/opt/aether/bin/aether.mjs', ...args]
    const command = ['netns', 'exec', around.link.namespace, 'bwrap', ...sandbox, ...program]
    const child = spawn('ip', command, { env, stdio: ['ignore', 'pipe', 'pipe', 'pipe'] })
    for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', write)
    return processOf(child)
  }
}

async function processOf(child: ChildProcess): Promise<PodProcess> {
  const exited = once(child, 'close').then(([code]) => code)
  const pid = JSON.parse(await text(child.stdio[3]))['child-pid']
  return {
    exited,
    signal(name) {
      try {
        if (child.exitCode === null) process.kill(pid, name)
      } catch {
        // It has just ended.
      }
    },
  }
}

async function variablesOf({ metadata, spec }, { read }: PodSurroundings) {
  const [{ env, envFrom = [] }] = spec.containers
  const variables = {}
  for (const { secretRef } of envFrom) {
    Object.assign(variables, await read('secrets', secretRef.name))
  }
  for (const { name, value, valueFrom = {} } of env) {
    const { fieldRef, secretKeyRef, configMapKeyRef } = valueFrom
    const reference = secretKeyRef ?? configMapKeyRef
    if (reference !== undefined) {
      const data = await read(secretKeyRef ? 'secrets' : 'configmaps', reference.name)
      variables[name] = data[reference.key]
    } else if (fieldRef === undefined) variables[name] = value
    else if (fieldRef.fieldPath === 'metadata.name') variables[name] = metadata.name
    else variables[name] = metadata.labels[keyIn(fieldRef)] ?? ''
  }
  return variables
}

/** Returns `key` for a path like `metadata.labels['key']`. */
function keyIn({ fieldPath }): string {
  return /\['(.+)'\]/.exec(fieldPath)[1]
}

/** As in Kubernetes, volumes belong to root and to the group `fsGroup`. */
async function mountsOf({ metadata, spec }, around: PodSurroundings): Promise<string[]> {
  const own = (path: string, mode: number) => {
    chownSync(path, 0, spec.securityContext.fsGroup)
    chmodSync(path, mode)
  }
  const mounts: string[] = []
  for (const { name, mountPath, readOnly } of spec.containers[0].volumeMounts ?? []) {
    const volume = spec.volumes.find((it) => it.name === name)
    const { secret, configMap, downwardAPI, persistentVolumeClaim } = volume
    const directory = persistentVolumeClaim
      ? join(around.volumes, persistentVolumeClaim.claimName)
      : join(around.directory, name)
    mkdirSync(directory, { recursive: true })
    own(directory, 0o2775)
    mounts.push(readOnly ? '--ro-bind' : '--bind', directory, mountPath)
    for (const { path, fieldRef } of downwardAPI?.items ?? []) {
      writeFileSync(join(directory, path), metadata.annotations[keyIn(fieldRef)])
    }
    const source = secret ?? configMap
    if (source === undefined) continue
    const kind = secret ? 'secrets' : 'configmaps'
    const data = await around.read(kind, source.secretName ?? source.name)
    const items = source.items ?? Object.keys(data).map((key) => ({ key, path: key }))
    for (const { key, path } of items) {
      writeFileSync(join(directory, path), data[key])
      own(join(directory, path), source.defaultMode)
    }
  }
  return mounts
}
