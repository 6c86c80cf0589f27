import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { stringify } from 'smol-toml'
import { freePort } from '../../support/fixture/port.ts'
import { startAether } from './aether.ts'
import { LOAD_CORE, PinnedProcess, SERVER_CORE } from './process.ts'
import { untilReady } from './server.ts'

const UPSTREAM = fileURLToPath(new URL('./proxy-upstream.ts', import.meta.url))

/** Where a build would resolve from. */
export type Source = {
  /** With the path of the repository, without a slash at the end. */
  readonly url: string
  readonly process: PinnedProcess
  close(): Promise<void>
}

export async function startUpstream(): Promise<Source> {
  const program = new PinnedProcess([process.execPath, UPSTREAM], {
    ...{ core: LOAD_CORE, stdout: 'pipe' },
  })
  const { stdout } = program.child
  if (stdout === null) throw new Error('the output of the upstream is not piped')
  for await (const origin of createInterface(stdout)) {
    return { url: `${origin}/maven2`, process: program, close: () => program.stop() }
  }
  throw new Error('the upstream ended')
}

/** A node whose `public` has the upstream as its last member. */
export async function startProxy(
  directory: string,
  upstream: Source,
  nodeFlags: readonly string[],
): Promise<Source> {
  mkdirSync(directory)
  const flags = ['--config', writeProxySettings(directory, upstream.url)]
  const server = await startAether({ directory, nodeFlags, flags })
  const url = `${server.origin}/repository/public`
  return { url, process: server.process, close: () => server.stop() }
}

/** Returns the path of the file. The proxies of `vendorUrls` follow Central in the group. */
export function writeProxySettings(
  directory: string,
  centralUrl: string,
  vendorUrls: readonly string[] = [],
  centralSettings = {},
): string {
  const path = join(directory, 'aether.toml')
  const proxies = Object.fromEntries([
    ['central', { type: 'proxy', url: centralUrl, ...centralSettings }],
    ...vendorUrls.map((url, index) => [`vendor-${index}`, { type: 'proxy', url }]),
  ])
  const group = { type: 'group', members: ['releases', 'snapshots', ...Object.keys(proxies)] }
  writeFileSync(path, stringify({ repositories: { ...proxies, public: group } }))
  return path
}

/** As Debian has it, with one worker. */
export async function startNginxProxy(directory: string, upstream: Source): Promise<Source> {
  mkdirSync(directory)
  const port = await freePort()
  const path = join(directory, 'nginx.conf')
  writeFileSync(path, configuration(directory, port, new URL(upstream.url).host))
  const program = new PinnedProcess(['nginx', '-p', directory, '-c', path, '-e', 'error.log'], {
    core: SERVER_CORE,
  })
  const origin = `http://127.0.0.1:${port}`
  await untilReady(`${origin}/ready`, program)
  return { url: `${origin}/maven2`, process: program, close: () => program.stop() }
}

function configuration(directory: string, port: number, upstream: string): string {
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (kind) => `  ${kind}_temp_path ${directory}/${kind};`,
  )
  return `
${process.getuid?.() === 0 ? 'user root;' : ''}
daemon off;
worker_processes 1;
pid ${directory}/nginx.pid;
error_log ${directory}/error.log;
events { worker_connections 1024; }
http {
${temporary.join('\n')}
  access_log ${directory}/access.log;
  keepalive_requests 1000000000;
  proxy_cache_path ${directory}/cache levels=1:2 keys_zone=files:10m max_size=40g inactive=1d;
  upstream central { server ${upstream}; keepalive 20; }
  server {
    listen 127.0.0.1:${port};
    location = /ready { return 200 "ready"; }
    location / {
      proxy_pass http://central;
      proxy_http_version 1.1;
      proxy_set_header Connection "";
      proxy_cache files;
      proxy_cache_valid 200 1d;
      proxy_cache_lock on;
      proxy_cache_lock_timeout 1h;
      proxy_cache_lock_age 1h;
    }
  }
}
`
}
