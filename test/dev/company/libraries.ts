/** The Java sources of the sample. After a change, run `node test/dev/company/build-jars.ts`. */
import { join } from 'node:path'
import { LEDGER } from '../../console/sample.ts'

type Library = {
  readonly files: Readonly<Record<string, string>>
  readonly uses: readonly string[]
}

/** A release that an upgrade of the ledger breaks. */
export const REFUNDS = 'com.acme.shop:refunds:0.8'

const MONEY = 'com.acme.commons:money:3.4.1'

const MONEY_SOURCE = `package com.acme.commons;

/** An amount in the smallest unit of its currency. */
public record Money(long cents, String currency) {
  public Money times(int factor) {
    return new Money(cents * factor, currency);
  }
}
`

const BOOK = `
  /** Adds an amount to an account. */
  public void book(String account, Money amount) {
    balances.merge(account, amount.cents(), Long::sum);
  }
`

const BOOK_ONCE = `
  private final Set<String> keys = new HashSet<>();

  /** Adds an amount to an account, unless the key was used before. */
  public void book(String key, String account, Money amount) {
    if (keys.add(key)) balances.merge(account, amount.cents(), Long::sum);
  }
`

const BALANCE = `
  public Money balance(String account) {
    return new Money(balances.getOrDefault(account, 0L), "EUR");
  }
`

const ACCOUNTS = `
  public Set<String> accounts() {
    return Set.copyOf(balances.keySet());
  }
`

/** In build order. The ledger's 2.0.0 removes a method that `refunds` calls. */
export const SOURCES: Readonly<Record<string, Library>> = {
  [MONEY]: { files: { 'com/acme/commons/Money.java': MONEY_SOURCE }, uses: [] },
  [`${LEDGER}:1.2.0`]: ledger(BOOK),
  [`${LEDGER}:1.9.3`]: ledger(BOOK, BALANCE),
  [`${LEDGER}:1.10.0`]: ledger(BOOK, BALANCE),
  [`${LEDGER}:2.0.0-rc1`]: ledger(BOOK_ONCE, BOOK, BALANCE),
  [`${LEDGER}:2.0.0`]: ledger(BOOK_ONCE, BALANCE),
  [`${LEDGER}:2.1.0`]: ledger(BOOK_ONCE, BALANCE, ACCOUNTS),
  'com.acme.shop:checkout:5.0.2': dependent('Checkout', '2.1.0', 'order, "sales", price'),
  [REFUNDS]: dependent('Refunds', '1.10.0', '"refunds", price'),
  'com.acme.shop:refunds:0.9-SNAPSHOT': dependent('Refunds', '1.10.0', '"sales", price.times(-1)'),
}

export function prebuiltJarOf(coordinates: string): string {
  const [, artifactId, version] = coordinates.split(':')
  return join(import.meta.dirname, 'jars', `${artifactId}-${version}.jar`)
}

function ledger(...members: readonly string[]): Library {
  const source = `package com.acme.payments;

import com.acme.commons.Money;
import java.util.*;

/** Books payments. */
public final class LedgerClient {
  private final Map<String, Long> balances = new HashMap<>();
${members.join('')}}
`
  return { files: { 'com/acme/payments/LedgerClient.java': source }, uses: [MONEY] }
}

function dependent(name: string, ledgerVersion: string, bookArguments: string): Library {
  const source = `package com.acme.shop;

import com.acme.commons.Money;
import com.acme.payments.LedgerClient;

public final class ${name} {
  private final LedgerClient ledger = new LedgerClient();

  public void complete(String order, Money price) {
    ledger.book(${bookArguments});
  }
}
`
  const uses = [MONEY, `${LEDGER}:${ledgerVersion}`]
  return { files: { [`com/acme/shop/${name}.java`]: source }, uses }
}
