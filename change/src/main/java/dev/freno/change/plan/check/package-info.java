/**
 * Refuses the jobs that would have another result in chunks than as plain statements. {@code JobResolver} builds the
 * {@code Job} that the checks examine, and {@code JobChecks} is the one list of those checks.
 *
 * <h2>Functions</h2>
 *
 * <ul>
 *   <li>A function that depends only on its arguments, the clock or chance, like {@code lower()}, {@code now()} and
 *       {@code uuid()}, is accepted. Outside of the condition, a random value that the plain statement draws once for
 *       all rows, as in {@code (SELECT random())} on PostgreSQL, is refused.
 *   <li>A function that reads what the job changes is accepted only in the condition of a delete, update or move, which
 *       gets a key list. Even there it is refused if it gets a column as its argument, reads the job's own table, and
 *       is not {@code STABLE} or {@code IMMUTABLE} on PostgreSQL: in the plain statement, it would see the rows changed
 *       so far.
 *   <li>An unknown function also leads to a key list in such a condition. Elsewhere it is refused, except in the
 *       condition of a copy on MySQL and MariaDB.
 *   <li>A function that depends on earlier calls, like {@code nextval()} and {@code RAND(7)}, or sets a user variable,
 *       is refused. The exceptions are a backfill without subqueries, {@code SET n = nextval('s') WHERE n IS NULL}, and
 *       {@code SET n = DEFAULT}. These give the rows unused numbers in no defined order, and can leave gaps.
 *   <li>A function that changes a table is accepted only outside of the condition, and only if it inserts into a table
 *       that the job does not read.
 * </ul>
 *
 * <h2>Rules and triggers</h2>
 *
 * <p>A PostgreSQL rule must act on each row alone, as {@code DO ALSO INSERT INTO log VALUES (OLD.id)} does: freno
 * refuses a rule with a query, and one whose {@code UPDATE} computes values for a row to which several keys can lead.
 * It also refuses a job with a {@code STABLE} default or trigger that reads what the job writes. A trigger or foreign
 * key must not change, in another row of the job's table, a column that the job assigns or that a trigger takes from
 * {@code OLD} or {@code NEW}. Nor may the trigger of an update delete such a row.
 *
 * <p>A PostgreSQL trigger that writes, and that runs once for each statement or reads what the job changes, sees the chunks.
 * {@code AddingTriggerCheck} and {@code OverwritingTriggerCheck} accept its writes if they add up over the chunks, or if the
 * last chunk corrects them. {@code TriggerRelayCheck} makes sure that no other statement or trigger observes them meanwhile.
 * {@code DynamicTriggerCheck} refuses it if a routine with {@code EXECUTE} takes part.
 *
 * <h2>Rows in an order with ties</h2>
 *
 * <p>Each chunk could break a tie differently, so that {@code row_number() OVER (ORDER BY day)} gives two rows the same
 * number. If a subquery for new values or for a copy numbers the rows of the job's own table, freno therefore searches
 * for ties, and refuses the job if it finds any. End the {@code ORDER BY} with the table's key, which also saves the
 * search. PostgreSQL stores an updated row in another place, so in an update the same applies to {@code LIMIT},
 * {@code DISTINCT ON}, {@code ARRAY(SELECT …)} and the {@code ORDER BY} of an {@code array_agg()} or the like. freno
 * refuses {@code min(ctid)}, and such an aggregate without {@code ORDER BY}. A condition that gets a key list is
 * evaluated once, and may have ties.
 *
 * <p>freno does not search for ties within a function. If the new values of an update on PostgreSQL call a function
 * that queries the updated table, that query must name a unique key in its condition or order, use an aggregate such as
 * {@code count()} or {@code max()}, or belong to {@code EXISTS} or {@code IN}.
 *
 * <h2>Moves</h2>
 *
 * <p>A move is refused if it would lose one of these:
 *
 * <ul>
 *   <li>Child rows that {@code ON DELETE CASCADE} would delete. freno prints the commands that move them first.
 *   <li>Rows that a trigger would delete when a row of the source is deleted.
 *   <li>The original values of rows that the move has not copied yet. Deleting one row can change other rows of the
 *       same table, through a trigger or a foreign key, as with {@code ON DELETE SET NULL}. A later chunk would copy
 *       the changed values.
 *   <li>With {@code --move-to}, a part of a value, because the destination's column would round, pad, trim or normalize
 *       it. Examples are fewer decimal places, {@code REAL} for {@code BIGINT}, {@code CHAR} for {@code VARCHAR}, and
 *       {@code jsonb} for {@code json}. freno accepts the same type, and a short list of conversions that keep each
 *       value. A {@code TEXT} column is accepted for every type except floating-point numbers and {@code BIT}.
 *   <li>With {@code --move-to}, a column that only an inheriting table has (PostgreSQL).
 * </ul>
 *
 * <p>The checks for cascades and triggers apply to each spelling of a move: with {@code ON CONFLICT} or
 * {@code ON DUPLICATE KEY UPDATE}, {@code WITH gone AS (DELETE …) INSERT …}, and statements with {@code {chunk}}.
 *
 * <h2>Reasons</h2>
 *
 * <p><b>Why is a sequence refused as a new value?</b> The chunks run in the order of the key, and a repeated chunk
 * draws its numbers again, so the rows would get other numbers than from the plain statement. A column's default is
 * accepted, and so is a backfill of the rows that have no number yet: there, nobody has asked for particular numbers.
 *
 * <p><b>Why does freno also check {@code {chunk}} with the query plan?</b> Only the database can resolve its views,
 * functions, comments and names. freno requests the plan for a chunk without rows: if {@code {chunk}} really limits the
 * statement, that plan reads nothing.
 */
@NullMarked
package dev.freno.change.plan.check;

import org.jspecify.annotations.NullMarked;
