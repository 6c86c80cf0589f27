/** What both clients say about the key of scheduled backups. */
export function backupKeyReminder(keyFile: string): string {
  return `Copy the key ${keyFile} to another machine. Without it, users, tokens, repository settings and secrets cannot be restored.`
}
