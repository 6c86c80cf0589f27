/** What `npm run bench -- routing` compares: a router in front of a program, and the programs. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { moduleJarOf } from '../../support/fixture/jar.ts'
import { freePort } from '../../support/fixture/port.ts'
import { preparedLaunch } from './prepared-launch.ts'
import { LOAD_CORE, PinnedProcess, SERVER_CORE } from './process.ts'
import { untilReady } from './server.ts'

export type Place = {
  readonly name: string
  readonly origin: string
  readonly process: PinnedProcess
}

/** A program that speaks HTTP/1 and takes less time than any other. */
export async function startNginx(scratch: string, core = LOAD_CORE): Promise<Place> {
  const port = await freePort()
  const path = join(scratch, `program-${core}.conf`)
  writeFileSync(
    path,
    `daemon off;
worker_processes 1;
pid ${scratch}/program-${core}.pid;
error_log ${scratch}/program.log;
events { worker_connections 1024; }
http {
  access_log off;
  keepalive_requests 1000000000;
  server { listen 127.0.0.1:${port}; location / { return 200 "ok"; } }
}
`,
  )
  const command = ['nginx', '-p', scratch, '-c', path, '-e', 'program.log']
  return started('the program', command, port, core)
}

/** A JavaScript slice in its process, as a node starts it. */
export async function startSlice(scratch: string): Promise<Place> {
  const port = await freePort()
  const jar = join(scratch, 'slice.jar')
  writeFileSync(jar, await moduleJarOf(`export default () => new Response('ok')`))
  const { command, args, env } = await preparedLaunch(jar, scratch)
  const variables = { ...env, PORT: `${port}`, HOST: '127.0.0.1' }
  return started('the slice', [command, ...args], port, LOAD_CORE, variables)
}

export async function startHaproxy(scratch: string, program: Place): Promise<Place> {
  const port = await freePort()
  const path = join(scratch, `haproxy-${port}.cfg`)
  writeFileSync(
    path,
    `global
  nbthread 1
defaults
  mode http
  option forwardfor
  timeout connect 5s
  timeout client 60s
  timeout server 60s
listen router
  bind 127.0.0.1:${port}
  server program ${new URL(program.origin).host}
`,
  )
  return started('HAProxy', ['haproxy', '-db', '-f', path], port, SERVER_CORE)
}

export async function startRouter(program: Place): Promise<Place> {
  const port = await freePort()
  const file = fileURLToPath(new URL('./router-process.ts', import.meta.url))
  const command = [process.execPath, file, new URL(program.origin).port, String(port)]
  return started('the router', command, port, SERVER_CORE)
}

export async function started(
  name: string,
  command: readonly string[],
  port: number,
  core: number,
  env: Readonly<Record<string, string>> = {},
): Promise<Place> {
  const program = new PinnedProcess(command, { core, env })
  const origin = `http://127.0.0.1:${port}`
  await untilReady(`${origin}/shop/`, program)
  return { name, origin, process: program }
}
