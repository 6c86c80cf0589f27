/** The command lines of the sweep. They run in this order, in the directory of their server. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { jarOf } from '../../support/fixture/jar.ts'
import { filesOf, versionsFor } from './console-data.ts'
import { blueprintOf, range, type Site } from './sweep-data.ts'

/** These report a finding by their exit code. */
export const HAS_VERDICT =
  /^(?:status|doctor|config plan|advisories check|affected|route test|stage show|why)\b/

/**
 * `{stage}`, `{spare}` and `{upstream}` stand for the ids of two stages and for a URL. New
 * repositories come last, because the server then checks all its analyses in the background.
 */
export const COMMAND_LINES = `
  version
  completion bash
  status
  whoami
  console
  setup maven
  doctor
  doctor --bundle
  storage
  cluster status
  search billing service
  search Config
  versions com.acme.base:core
  versions com.acme.nightly:build0:1.0-SNAPSHOT
  resolve com.acme.base:core:RELEASE -o core.jar
  diff com.acme.shop:module3:1.0 1.1
  why org.library1:library1:1.0
  refresh org.library1:library1
  usage
  usage com.acme.base:core
  sbom com.acme.shop:module7:1.1
  affected org.slf4j:slf4j-api
  affected GHSA-1
  advisories status
  advisories list
  advisories list --all
  advisories list --running
  advisories gaps
  advisories check com.acme.shop:module7:1.1
  advisories check vendor.jar
  advisories dismiss GHSA-2 --for com.acme.shop:module0 --until 90d --reason Unused
  advisories dismissals
  advisories vex
  advisories undismiss GHSA-2 --for com.acme.shop:module0
  advisories exempt org.library3:library3:1.0 --until 30d --reason Planned
  advisories exemptions
  advisories unexempt org.library3:library3:1.0
  advisories update all.zip
  deploy vendor.jar --group com.vendor --artifact driver --version 2.1
  import local --repository hosted1
  promote com.acme.shop:parent:2.0 --modules --from hosted0 --to releases
  stage open
  stage list --all
  stage show {stage}
  stage test {stage} -- true
  stage publish {stage}
  stage drop {spare}
  block add com.acme.shop:module2:1.0 --reason Broken
  block list
  block remove com.acme.shop:module2:1.0
  block org.library2:library2:1.0 --reason Malware
  unblock org.library2:library2:1.0
  claim add com.vendor
  claim list
  claim share com.vendor:driver --with central
  claim unshare com.vendor:driver --with central
  claim copies
  claim remove com.vendor
  delete com.acme.team3:identity-service3:1.1
  delete com.acme.shop:parent:1.0 --modules
  trash list
  trash list com.acme.shop
  trash restore com.acme.team3:identity-service3:1.1
  trash purge com.acme.retired:old1:1.0
  repo list
  repo status
  repo test central
  repo reset central
  repo set central --refuse critical --dry-run
  repo set central --keep-files-used 90d
  repo cleanup central
  repo set releases --keep-versions 4 --dry-run
  repo set snapshots --snapshot-builds-max 2
  repo cleanup snapshots
  config export
  config plan company.toml
  user add ann --member-of team1
  user set ann --member-of team2
  user reset ann
  user disable ann
  user enable ann
  user unlock ann
  user list
  user remove ann
  token create ci --role deploy --group com.acme --expires 90d
  token list
  token rotate ci
  token revoke ci
  token show-admin
  grant group:team1 deploy --repository releases --group com.acme.team1
  access add user:user1 read --repository releases
  access list
  access check user:user1 deploy releases/com.acme.team1:app
  access revoke user:user1 read --repository releases
  trust add shop --issuer https://127.0.0.1:1 --claim project_path=acme/shop --role read
  trust list
  trust remove shop
  webhook add scanner {upstream}/hook
  webhook list
  webhook test scanner
  webhook remove scanner
  audit
  audit --action delete --since 7d
  audit --subject com.acme.team5:shipping-service5
  secret list
  secret delete secret1
  blueprint apply other.toml
  blueprint list
  blueprint status shop
  blueprint history shop
  blueprint restart shop
  blueprint scale other worker 0
  blueprint data
  blueprint delete other
  logs shop
  task list shop
  route list
  route test GET /orders
  infra list
  admin artifact-repo
  mirror fetch site --closure wanted.txt
  mirror record site -- true
  mirror list
  mirror key
  mirror export --for site -o bundle
  mirror missing
  mirror wanted
  mirror status
  verify
  backup create backups --key backup.key
  backup create backups --key backup.key --keep 7
  backup list backups
  backup verify backups --key backup.key
  backup extract backups com.acme.shop:module1:1.1 --to extracted
  trash purge --all
  repo add partner --url {upstream}
  repo remove partner
  repo evict partner
  config apply company.toml
`
  .trim()
  .split(/\n +/)

/** Writes the files that the command lines name. */
export async function writeInputs({ directory }: Site, size: number): Promise<void> {
  const write = (path: string, content: Buffer | string) => {
    mkdirSync(dirname(join(directory, path)), { recursive: true })
    writeFileSync(join(directory, path), content)
  }
  write('vendor.jar', await jarOf([], [['driver.txt', 'A driver']]))
  write('other.toml', blueprintOf('other', 1))
  write('company.toml', '[repositories.configured]\ntype = "hosted"\nversions = "any"\n')
  const wanted = range(10 * size).map((at) => `org.library${at % 40}:library${at}:1.0\n`)
  write('wanted.txt', wanted.join(''))
  for (const version of versionsFor(40 * size, 0)) {
    const files = filesOf({ ...version, groupId: 'com.acme.imported' })
    for (const [path, body] of files) write(join('local', path), body)
  }
}
