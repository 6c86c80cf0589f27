/** Returns the reminder to copy the key of scheduled backups, for the CLI and the console. */
export function backupKeyReminder(keyFile: string): string {
  return `Copy the key ${keyFile} to another machine. Without it, users, tokens, repository settings and secrets cannot be restored.`
}
