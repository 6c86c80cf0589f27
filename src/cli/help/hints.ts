/**
 * The words of Nexus, Artifactory and their command-line clients, and what Aether has instead. They
 * appear only in errors, since an alias would have to be kept for ever.
 */
import { TRASH_DAYS } from '../../api-types/trash-retention.ts'

/**
 * `meant` has the replacements. The user's arguments fill each `{placeholder}` in order, and
 * `{names...}` takes all that remain. A `<placeholder>` is left for the user to fill.
 */
export type Hint = { readonly meant?: readonly string[]; readonly note?: string }

const NO_ROLES = 'Aether has no roles to define. Grant permissions to a user group or a user.'

const FILES = 'To list the files of a version: aether versions <group:artifact:version>'

const CLEANUP =
  'A repository has its own cleanup rules: --keep-age, --keep-used, --keep-versions, --snapshot-builds-max for the builds of a SNAPSHOT, and --keep-files-age or --keep-files-used for raw files and proxies.'

const IMMUTABLE =
  'No setting lets a release be overwritten, and a SNAPSHOT can always be redeployed. Deploy a new version, since builds that have the old files keep them. To replace a release anyway, delete it first: aether delete <group:artifact:version>'

const NO_RENAME =
  'A repository cannot be renamed, so keep its name, or set it --read-only and import its URL into a new repository. A group gives it a second name, also for deploys: aether repo add <new> --members <old>'

const RESET = "user reset revokes the user's password and personal tokens, and prints a new link."

/**
 * Hints by guess. A guess is written in the singular, with the verbs add, list, remove, set and
 * show for their synonyms. It also matches after `repo`, and with hyphens for its spaces.
 */
export const COMMAND_HINTS: Readonly<Record<string, Hint>> = {
  'invalidate cache, invalidate, cache invalidate, zap cache, zap, clear cache, purge cache, expire cache, repo refresh':
    {
      meant: ['repo reset {name}', 'refresh <group:artifact>'],
      note: "repo reset clears a proxy's failures and cached 404s. refresh renews a version list.",
    },
  'rebuild index, reindex, index': {
    meant: ['search --reindex'],
    note: 'Aether keeps its search index current, so you rarely need to rebuild it.',
  },
  'rebuild metadata, recalculate metadata, metadata, rebuild': {
    note: 'This step is not needed: Aether computes maven-metadata.xml from the stored versions.',
  },
  'compact, gc, blobstore compact, blob store compact': {
    meant: ['trash purge --all'],
    note: `Deleted files keep their space for ${TRASH_DAYS} days, in the trash. To free it now, purge the trash.`,
  },
  'blobstore, blob store, disk, df': {
    meant: ['storage'],
    note: 'All repositories share one store. To limit one of them, set its --quota.',
  },
  'cleanup policy, cleanup policy add, cleanup policy set, retention': {
    meant: ['repo set <repository> --dry-run'],
    note: `${CLEANUP} --dry-run previews them. Omit it to save them.`,
  },
  'cleanup run': { meant: ['repo cleanup {name}'] },
  'routing rule, routing rule add': {
    meant: ['repo set <repository> --allow <groups>', 'repo set <repository> --deny <groups>'],
  },
  'repo add hosted, repo add local': { meant: ['repo add {name} --type hosted'] },
  'repo add proxy, repo add remote, proxy add': { meant: ['repo add {name} --url {url}'] },
  'repo add group, repo add virtual': { meant: ['repo add {name} --members {names...}'] },
  'add member, group add member, member add': {
    meant: ['repo set {group} --add-member {names...}'],
  },
  'remove member, group remove member, member remove': {
    meant: ['repo set {group} --remove-member {names...}'],
  },
  'repo rename, rename': { note: NO_RENAME },
  'redeploy, republish, overwrite': { note: IMMUTABLE },
  'repo freeze, repo lock, repo retire, repo archive': { meant: ['repo set {name} --read-only'] },
  'repo offline, repo disable': { meant: ['repo set {proxy} --offline'] },
  'repo online, repo enable': { meant: ['repo set {proxy} --no-offline'] },
  'list, browse, component, asset, artifact': { meant: ['search {text}'], note: FILES },
  'file, file list': { note: `${FILES}\nThe files command is for the S3 buckets of applications.` },
  'component download, asset download': { meant: ['resolve {coordinates}'] },
  'component remove, asset remove, artifact remove': { meant: ['delete {target}'] },
  'component upload, asset upload, artifact upload': { meant: ['deploy {jar}'] },
  'move, mv, copy, cp, staging move': {
    meant: ['promote {group:artifact:version} --from {repository} --to {repository}'],
    note: 'promote copies a release. To move it, then delete it from the source repository.',
  },
  'role add, role set, privilege add': {
    meant: ['grant group:{name} {action}', 'grant user:<name> <action>'],
    note: NO_ROLES,
  },
  'role remove, privilege remove': {
    meant: ['access revoke group:{name} <action>'],
    note: NO_ROLES,
  },
  'role, privilege': { meant: ['access list'], note: NO_ROLES },
  'permission add, access grant': { meant: ['grant {who} {action}'] },
  'user grant, user add permission, user add privilege': {
    meant: ['grant user:{name} {action}'],
    note: 'The action for uploads is deploy, and that for downloads is read.',
  },
  'user revoke': { meant: ['access revoke user:{name} {action}'] },
  'user add role, user add group': {
    meant: ['user set {name} --member-of {groups...}'],
    note: '--member-of replaces all groups of the user.',
  },
  'grant list, grant show, permission': { meant: ['access list'] },
  'grant remove, grant revoke, permission remove': { meant: ['access revoke {who} {action}'] },
  'group add': {
    meant: ['repo add {name} --members <names>', 'user set <user> --member-of {group}'],
    note: 'A user group exists once it has a member. --member-of replaces all groups of the user.',
  },
  'group remove': { meant: ['repo remove {name}'] },
  'group set': { meant: ['repo set {name}'] },
  group: { meant: ['repo list', 'user list'] },
  'anonymous disable, disable anonymous, anonymous off, access disable anonymous': {
    meant: ['access require-tokens'],
    note: 'Grants to anonymous stay in effect. To see them: aether access list anonymous',
  },
  'anonymous enable, enable anonymous, anonymous on': { meant: ['grant anonymous read'] },
  anonymous: { meant: ['access list anonymous'] },
  'user reset password, reset password, password reset, user password': {
    meant: ['user reset {name}'],
    note: RESET,
  },
  'user passwd, user change password, user set password, change password, passwd, password': {
    meant: ['user reset {name}', 'user password'],
    note: `${RESET} user password changes your own.`,
  },
  status: { meant: ['repo status {name}', 'blueprint status {name}'] },
  login: { meant: ['login --user {name}'] },
  'log, blueprint log': {
    meant: ['logs {blueprint}', 'audit'],
    note: "logs is for applications, and audit shows who changed what. The server's own log is on its standard error, or in: journalctl -u aether",
  },
  'task list, job, schedule': {
    meant: ['doctor', 'task list {blueprint}'],
    note: 'Maintenance needs no tasks: it runs by itself, and doctor reports its failures. task is for applications.',
  },
  'backup, backup run, backup now, backup start': { meant: ['backup create {directory}'] },
  'backup schedule, backup cron, backup enable, backup configure': {
    meant: ['backup setup {destination}'],
  },
  'backup remove, backup prune': { note: 'backup create --keep <count> removes older backups.' },
  'backup status': { meant: ['backup list'] },
  'support zip, support bundle': { meant: ['doctor --bundle'] },
}

/** A hint for options. `on` limits it to the commands that begin with these words. */
export type OptionHint = { readonly on?: string; readonly meant?: string; readonly note?: string }

/**
 * Hints by option. `{}` stands for its value, which becomes an argument unless `meant` is an
 * option. The first hint applies whose replacement the command has.
 */
export const OPTION_HINTS: readonly (readonly [string, OptionHint])[] = [
  ['--allow-redeploy, --disable-redeploy, --redeploy, --overwrite', { note: IMMUTABLE }],
  ['--files, --assets', { note: FILES }],
  ['--dry-run', { on: 'trash purge', note: 'trash list is the preview of trash purge.' }],
  ['--write-policy deny, --readonly', { meant: '--read-only' }],
  ['--rename {}, --new-name {}', { on: 'repo', note: NO_RENAME }],
  ['--write-policy {}, --deployment-policy {}', { on: 'repo', note: IMMUTABLE }],
  ['--version-policy release, --handle-releases', { meant: '--versions release' }],
  ['--version-policy snapshot, --handle-snapshots', { meant: '--versions snapshot' }],
  ['--version-policy mixed', { meant: '--versions any' }],
  ['--version-policy {}', { meant: '--versions {}' }],
  ['--remote-url {}, --remote {}, --upstream {}, --proxy-url {}', { meant: '--url {}' }],
  ['--hosted, --local, --rclass local', { meant: '--type hosted' }],
  ['--proxy, --rclass remote', { meant: '--type proxy' }],
  ['--member-names {}, --repositories {}', { meant: '--members {}' }],
  ['--member {}, --add {}', { meant: '--add-member {}' }],
  ['--remove {}, --drop-member {}', { meant: '--remove-member {}' }],
  ['--virtual, --rclass virtual', { meant: '--type group' }],
  ['--blocked, --blacked-out', { meant: '--offline' }],
  ['--online', { meant: '--no-offline' }],
  ['--max-unique-snapshots {}', { meant: '--snapshot-builds-max {}' }],
  ['--older-than {}, --last-updated {}, --last-blob-updated {}', { meant: '--keep-age {}' }],
  ['--retain {}', { meant: '--keep-versions {}' }],
  ['--last-downloaded {}', { meant: '--keep-used {}' }],
  ['--cleanup-policy {}', { on: 'repo', note: CLEANUP }],
  [
    '--format {}, --layout-policy {}, --blob-store {}',
    { on: 'repo', note: 'All repositories have the Maven format, and share one store.' },
  ],
  ['--role {}, --roles {}, --group {}, --groups {}', { meant: '--member-of {}' }],
  ['--password {}, -p {}', { on: 'user', note: `Users set passwords through a link. ${RESET}` }],
  ['--password {}, -p {}', { on: 'login', note: 'login prompts for the password.' }],
  ['--user {}', { on: 'grant', meant: 'user:{}' }],
  ['--user {}', { on: 'access', meant: 'user:{}' }],
  ['--user {}, --username {}', { on: 'user', meant: '{}' }],
  ['--user {}', { meant: '--by {}' }],
  ['--username {}, -u {}', { meant: '--user {}' }],
  ['--user {}', { meant: '--username {}' }],
  [
    '--user {}, --username {}, -u {}, --password {}, -p {}',
    { note: 'To act as a user, sign in first: aether login --user <name>' },
  ],
  ['--group-id {}, --groupid {}, -g {}', { meant: '--group {}' }],
  ['--artifact-id {}, --artifactid {}, -a {}', { meant: '--artifact {}' }],
  ['--repo {}, -r {}', { meant: '--repository {}' }],
  ['--url {}, --host {}', { meant: '--server {}' }],
  ['--name {}, --id {}, --file {}', { meant: '{}' }],
]
