export const LETS_ENCRYPT_DIRECTORY = 'https://acme-v02.api.letsencrypt.org/directory'

/** Reports whether a directory URL is that of Let's Encrypt, or of its staging environment. */
export function isLetsEncrypt(directory: string): boolean {
  return /\.letsencrypt\.org\.?$/.test(new URL(directory).hostname)
}
