/** A blueprint with a switch for every field. A release is a version and a set of switches. */

/** A token may switch these as it likes. */
const FREE = [
  'min_healthy_time',
  'instances',
  'autoscaling',
  'memory',
  'health',
  'start_timeout',
  'stop_timeout',
  'java',
  'classpath',
  'args',
  'sticky',
  'worker',
  'singleton',
  'data',
  'named',
]
/** A token may have these if the approval has. */
const REACHING = ['env', 'config', 'route', 'service', 'slice']
/** A token must have these exactly if the approval has. */
const FIXED = [
  'environment',
  'route_host',
  'caches',
  'services',
  'files',
  'ports',
  'metrics',
  'keep_prefix',
  'group',
  'no_backup',
]

/** `task` is `[before_rollout]`, and `takeover` a route in the code that takes the shop's requests. */
export const SWITCHES = [FREE, REACHING, FIXED, ['task', 'takeover']]
export const ARTIFACTS = ['g:web:2', 'h:web:2', 'g:job:1', 'g:extra:1']
export const SECRETS = ['db', 'mail']

export function isWithin({ switches }, { switches: approved }) {
  return (
    REACHING.every((it) => approved.has(it) || !switches.has(it)) &&
    FIXED.every((it) => approved.has(it) === switches.has(it))
  )
}

export function fileOf({ version, switches }) {
  const on = (name, text, otherwise = '') => (switches.has(name) ? text : otherwise)
  return Buffer.from(`[blueprint]
    name = "billing"
    requires = ["http-routing", "caching", "messaging", ${on('service', '"files"')}]
    ${on('environment', 'environment = "staging"')}
    ${on('route_host', 'route_host = "billing.example"')}
    ${on('min_healthy_time', 'min_healthy_time = 1')}
    [slices."${on('group', 'h', 'g')}:web:2"]
    args = ["${version}", ${on('args', '"serve"')}]
    ports = ["admin", ${on('ports', '"debug"')}]
    instances = ${on('autoscaling', '{ min = 1, max = 3 }', on('instances', '2', '1'))}
    ${on('env', 'env = { DB = "secret:db" }')}
    ${on('config', 'config = { mail = "secret:mail" }')}
    ${on('files', 'files = { "a.yml" = "a" }')}
    ${on('metrics', 'metrics = "/metrics"')}
    ${on('memory', 'memory = "128MB"')}
    ${on('health', 'health = "admin:/health"')}
    ${on('start_timeout', 'start_timeout = "1m"')}
    ${on('stop_timeout', 'stop_timeout = "1m"')}
    ${on('java', 'java = 17')}
    ${on('classpath', 'classpath = "pom"')}
    sticky = ${switches.has('sticky')}
    ${on('named', '[slices.job]\nartifact = "g:job:1"', '[slices."g:job:1"]')}
    port = ${!switches.has('worker')}
    singleton = ${switches.has('singleton')}
    data = ${switches.has('data') || switches.has('no_backup')}
    ${on('no_backup', 'backup = false')}
    ${on('slice', '[slices."g:extra:1"]')}
    [routing]
    "/billing/*" = { slice = "web", keep_prefix = ${switches.has('keep_prefix')} }
    ${on('route', '"/old/*" = "web"')}
    ${on('task', '[before_rollout]\nslice = "web"')}
    ${on('caches', '[caches]\nreplicas = 2')}
    ${on('services', '[services.messaging]\nretention = "1d"')}`)
}
