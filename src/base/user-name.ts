/** Normalizes a user name. Directories ignore case, so `Alice` and `alice` are the same user. */
export function normalizeUserName(name: string): string {
  return name.trim().toLowerCase()
}
