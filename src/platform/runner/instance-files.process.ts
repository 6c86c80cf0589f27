import { execFile } from 'node:child_process'
import { commandAs } from '../isolation/user-namespace.process.ts'
import { type Ports, withPorts } from './placeholders.ts'
import { type InstanceSpec, userOf } from './protocol.ts'

/** Writes the instance's files to its working directory, readable only by its user. */
export function writeFiles(spec: InstanceSpec, ports: Ports): Promise<void> {
  const files = (spec.files ?? []).map((file) => {
    if ('base64' in file) return file
    const text = file.isVerbatim ? file.text : withPorts(file.text, ports)
    return { path: file.path, base64: Buffer.from(text).toString('base64') }
  })
  return replaceFiles(spec, files)
}

/** Removes the instance's files, which may contain secrets. Call it when the process has exited. */
export function removeFiles(spec: InstanceSpec): Promise<void> {
  const files = (spec.files ?? []).map(({ path }) => ({ path }))
  return replaceFiles(spec, files)
}

/**
 * Writes or deletes files in a child process that runs as the instance's user. The program owns the
 * directory, and could plant a link to a file that only the runner may write.
 */
async function replaceFiles(spec: InstanceSpec, files: readonly object[]): Promise<void> {
  if (files.length === 0) return
  const args = ['--input-type=commonjs', '--eval', SCRIPT]
  const writer = await commandAs(userOf(spec), { command: process.execPath, args, cwd: spec.cwd })
  return new Promise((resolve, reject) => {
    const options = { ...writer.options, timeout: TIMEOUT_MS, killSignal: 'SIGKILL' } as const
    const child = execFile(writer.command, writer.args, options, (error, _, stderr) => {
      if (error === null) resolve()
      else reject(new Error(`its files cannot be written: ${stderr || error.signal || error.code}`))
    })
    child.stdin?.on('error', () => {}).end(JSON.stringify(files))
  })
}

const SCRIPT = `
const fs = require('node:fs')
try {
  for (const { path, base64 } of JSON.parse(fs.readFileSync(0, 'utf8'))) {
    fs.rmSync(path, { force: true })
    if (base64 === undefined) continue
    fs.mkdirSync(require('node:path').dirname(path), { recursive: true, mode: 0o700 })
    fs.writeFileSync(path, Buffer.from(base64, 'base64'), { flag: 'wx', mode: 0o600 })
  }
} catch (error) {
  process.stderr.write(error.message)
  process.exitCode = 1
}`

/** Timeout in case the disk hangs. Writing the files normally takes about 50 ms. */
const TIMEOUT_MS = 30_000
