/** `npm run bench -- <name> [flags]`: runs one benchmark. The head of its file says what it does. */
const BENCHMARKS = {
  access: () => import('./access.ts'),
  archives: () => import('./archives.ts'),
  'beyond-cache': () => import('./beyond-cache.ts'),
  builds: () => import('./builds.ts'),
  cache: () => import('./cache.ts'),
  'cache-links': () => import('./cache-links.ts'),
  calls: () => import('./calls.ts'),
  changes: () => import('./changes.ts'),
  cluster: () => import('./cluster.ts'),
  company: () => import('./company.ts'),
  compare: () => import('./compare.ts'),
  consensus: () => import('./consensus.ts'),
  console: () => import('./console.ts'),
  contents: () => import('./contents.ts'),
  context: () => import('./context.ts'),
  data: () => import('./data.ts'),
  dependents: () => import('./dependents.ts'),
  files: () => import('./files.ts'),
  findings: () => import('./findings.ts'),
  history: () => import('./history.ts'),
  import: () => import('./import.ts'),
  java: () => import('./java.ts'),
  lifecycle: () => import('./lifecycle.ts'),
  memory: () => import('./memory.ts'),
  messaging: () => import('./messaging.ts'),
  node: () => import('./run.ts'),
  proxy: () => import('./proxy.ts'),
  'proxy-cpu': () => import('./proxy-cpu.ts'),
  rabia: () => import('./rabia.ts'),
  replay: () => import('./replay.ts'),
  routing: () => import('./routing.ts'),
  rules: () => import('./rules.ts'),
  run: () => import('./instances.ts'),
  scale: () => import('./scale.ts'),
  'slow-disk': () => import('./slow-disk.ts'),
  soak: () => import('./soak.ts'),
  stages: () => import('./stages.ts'),
  storage: () => import('./storage.ts'),
  sweep: () => import('./sweep.ts'),
  upgrades: () => import('./upgrades.ts'),
  year: () => import('./year.ts'),
}

const [name] = process.argv.splice(2, 1)
if (Object.hasOwn(BENCHMARKS, name)) {
  await BENCHMARKS[name]()
} else {
  console.error(`Usage: npm run bench -- <name>\nNames: ${Object.keys(BENCHMARKS).join(', ')}`)
  process.exitCode = 2
}
