/** `run-builds.ts HOST TOKEN`: runs builds until its input is closed, then prints a JSON report. */
import { text } from 'node:stream/consumers'
import { Builds } from '../../deploy/kubernetes/builds.ts'

const [host, token] = process.argv.slice(2)
const builds = new Builds({ host, token })
await builds.during(text(process.stdin))
await builds.checkAll().catch((cause) => builds.failures.push(`afterwards: ${cause}`))
console.log(JSON.stringify({ requests: builds.requests, failures: builds.failures }))
