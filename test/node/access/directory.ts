import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Attribute, Change, Client } from 'ldapts'
import { vi } from 'vitest'
import { afterEveryFile } from '../../support/fixture/cleanup.ts'
import { freePort } from '../../support/fixture/port.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const SLAPD = '/usr/sbin/slapd'
const BASE = 'dc=acme,dc=test'
const ROOT = `cn=root,${BASE}`
const ROOT_PASSWORD = 'root password'

export const CERTIFICATE = fileURLToPath(
  new URL('../../support/fixture/tls/localhost.pem', import.meta.url),
)

export const isSlapdMissing = !existsSync(SLAPD)

const running = new Set<Directory>()
afterEveryFile.push(async () => {
  await Promise.all([...running].map((directory) => directory.stop()))
})

/** Debian's OpenLDAP on loopback, with `ldap://` on `port` and `ldaps://` on the next one. */
export class Directory {
  readonly port: number
  readonly #folder = temporaryDirectory()
  readonly #anonymous: string
  #process

  private constructor(port: number, anonymous: string) {
    this.#anonymous = anonymous
    this.port = port
  }

  /** With `read`, anybody may search it. */
  static async create(anonymous = 'auth'): Promise<Directory> {
    const directory = new Directory(await freePort(2), anonymous)
    directory.#configure()
    await directory.start()
    return directory
  }

  /** The section of aether.toml. */
  settings(url = `ldap://127.0.0.1:${this.port}`): string {
    const file = join(this.#folder, 'password')
    return `[sign_in.ldap]
      url = "${url}"
      base = "${BASE}"
      bind_dn = "${ROOT}"
      bind_password_file = "${file}"\n`
  }

  async start(): Promise<void> {
    const urls = `ldap://127.0.0.1:${this.port} ldaps://127.0.0.1:${this.port + 1}`
    const config = join(this.#folder, 'slapd.conf')
    this.#process = spawn(SLAPD, ['-f', config, '-h', urls, '-d', '0'], { stdio: 'ignore' })
    running.add(this)
    await vi.waitFor(() => this.#change(async () => {}), { timeout: 30_000 })
  }

  async stop(): Promise<void> {
    if (!running.delete(this)) return
    this.#process.kill()
    await once(this.#process, 'exit')
  }

  /** The password is `password of <name>`. Each group is new, and has only this member. */
  addUser(name: string, ...groups: string[]): Promise<void> {
    return this.#change(async (client) => {
      const person = { cn: name, sn: name, uid: name, userPassword: `password of ${name}` }
      await client.add(dnOf(name), { objectClass: 'inetOrgPerson', ...person })
      for (const cn of groups) {
        await client.add(`cn=${cn},${BASE}`, {
          objectClass: 'groupOfNames',
          cn,
          member: dnOf(name),
        })
      }
    })
  }

  /** Adds any entry below the base, and returns its DN. */
  async add(rdn: string, attributes: object): Promise<string> {
    const dn = `${rdn},${BASE}`
    const list = Object.entries(attributes).map(
      ([type, values]) => new Attribute({ type, values: [values].flat() }),
    )
    await this.#change((client) => client.add(dn, list))
    return dn
  }

  /** Sets an attribute of the entry with this RDN. */
  set(rdn: string, type: string, ...values: string[]): Promise<void> {
    const modification = new Attribute({ type, values })
    const change = new Change({ operation: 'replace', modification })
    return this.#change((client) => client.modify(`${rdn},${BASE}`, change))
  }

  removeUser(name: string): Promise<void> {
    return this.#change((client) => client.del(dnOf(name)))
  }

  /** Makes this user the only member of the group. */
  setMember(group: string, name: string): Promise<void> {
    return this.set(`cn=${group}`, 'member', dnOf(name))
  }

  async #change(work) {
    const client = new Client({ url: `ldap://127.0.0.1:${this.port}` })
    try {
      await client.bind(ROOT, ROOT_PASSWORD)
      return await work(client)
    } finally {
      await client.unbind()
    }
  }

  #configure(): void {
    const file = (name: string) => join(this.#folder, name)
    const schemas = ['core', 'cosine', 'inetorgperson', 'nis']
    const lines = [
      ...schemas.map((name) => `include /etc/ldap/schema/${name}.schema`),
      // Two attributes of Active Directory, for entries of the class `extensibleObject`.
      "attributetype ( 1.2.840.113556.1.4.146 NAME 'objectSid' EQUALITY octetStringMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.40 )",
      "attributetype ( 1.2.840.113556.1.4.98 NAME 'primaryGroupID' SYNTAX 1.3.6.1.4.1.1466.115.121.1.27 )",
      'modulepath /usr/lib/ldap',
      'moduleload back_mdb',
      // As Active Directory does: a name without a password binds, anonymously.
      'allow bind_anon_dn',
      `TLSCertificateFile ${CERTIFICATE}`,
      `TLSCertificateKeyFile ${CERTIFICATE.replace(/pem$/, 'key')}`,
      'database mdb',
      `suffix "${BASE}"`,
      `rootdn "${ROOT}"`,
      `rootpw "${ROOT_PASSWORD}"`,
      `directory ${file('data')}`,
      `access to * by anonymous ${this.#anonymous}`,
    ]
    mkdirSync(file('data'))
    writeFileSync(file('slapd.conf'), `${lines.join('\n')}\n`)
    writeFileSync(file('password'), `${ROOT_PASSWORD}\n`)
    const input = `dn: ${BASE}\nobjectClass: dcObject\nobjectClass: organization\no: Acme\n`
    execFileSync('/usr/sbin/slapadd', ['-f', file('slapd.conf')], { input, stdio: 'pipe' })
  }
}

function dnOf(name: string): string {
  return `uid=${name},${BASE}`
}

/** Runs `aether login` for someone with an account in the directory. */
export function login(actor, name: string, flags = '') {
  return actor.run(`login --user ${name} ${flags}`.trim(), `password of ${name.toLowerCase()}\n`)
}
