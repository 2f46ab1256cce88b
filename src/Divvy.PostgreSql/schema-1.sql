-- One row for each migration. Packages that know at least version "readable_by" can use the schema.
CREATE TABLE {schema}.migrations (
    version     bigint PRIMARY KEY,
    readable_by bigint NOT NULL
);

INSERT INTO {schema}.migrations VALUES (1, 1);

-- The values. "hash" is the key's XXH64 minus 2^63, so that a shard is one range of rows. A value is in "json_text" if
-- it is JSON that PostgreSQL can query, and otherwise in "raw". "expires_ms" is Unix time, or 0 for never.
CREATE TABLE {schema}.entries (
    namespace  text   NOT NULL,
    hash       bigint NOT NULL,
    key        text   NOT NULL,
    name       text   NOT NULL,
    json_text  text,
    raw        bytea,
    expires_ms bigint NOT NULL,
    PRIMARY KEY (namespace, hash, key, name)
);

CREATE INDEX entries_due ON {schema}.entries (namespace, expires_ms, hash) WHERE expires_ms > 0;

-- For queries. Change values only through their owner, which keeps them in memory.
CREATE VIEW {schema}.state AS
SELECT namespace, key, name, json_text::jsonb AS value, raw,
       to_timestamp(nullif(expires_ms, 0)::float8 / 1000) AS expires_at
FROM {schema}.entries
WHERE expires_ms = 0 OR expires_ms::float8 > extract(epoch FROM now())::float8 * 1000;

-- Who may write each range of hashes, and its last write. The ranges of a namespace do not overlap.
CREATE TABLE {schema}.fences (
    namespace  text   NOT NULL,
    first_hash bigint NOT NULL,
    last_hash  bigint NOT NULL,
    generation bigint NOT NULL,
    sequence   bigint NOT NULL,
    writer     uuid,
    PRIMARY KEY (namespace, first_hash)
);

-- A claim that changes the ranges of a namespace holds the lock of its row.
CREATE TABLE {schema}.namespaces (
    namespace     text PRIMARY KEY,
    range_changes bigint NOT NULL
);

-- Makes a writer the owner of a range, and returns the range's former generation and sequence. If it has a later
-- owner, returns only the highest generation of the namespace.
CREATE FUNCTION {schema}.claim_range(
    p_namespace text, p_writer uuid, p_first bigint, p_last bigint, p_generation bigint, p_sequence bigint)
RETURNS bigint[] LANGUAGE plpgsql AS $$
DECLARE
    v_generation bigint;
    v_sequence   bigint;
    v_writer     uuid;
    v_first      bigint;
    v_last       bigint;
BEGIN
    SELECT generation, sequence, writer INTO v_generation, v_sequence, v_writer FROM {schema}.fences
    WHERE namespace = p_namespace AND first_hash = p_first AND last_hash = p_last FOR UPDATE;
    IF v_generation < p_generation
        OR (v_generation = p_generation AND v_writer = p_writer AND v_sequence <= p_sequence) THEN
        UPDATE {schema}.fences SET generation = p_generation, sequence = p_sequence, writer = p_writer
        WHERE namespace = p_namespace AND first_hash = p_first;
        RETURN ARRAY[v_generation, v_sequence];
    END IF;
    IF v_generation IS NULL THEN
        INSERT INTO {schema}.namespaces AS n VALUES (p_namespace, 1)
        ON CONFLICT (namespace) DO UPDATE SET range_changes = n.range_changes + 1;
        SELECT max(generation), min(first_hash), max(last_hash) INTO v_generation, v_first, v_last FROM (
            SELECT generation, first_hash, last_hash FROM {schema}.fences
            WHERE namespace = p_namespace AND first_hash <= p_last AND last_hash >= p_first
            ORDER BY first_hash FOR UPDATE) AS overlapping;
        IF v_generation IS NULL OR v_generation < p_generation THEN
            -- What lies outside the range keeps its generation, and has no writer until it is claimed.
            IF v_last > p_last THEN
                INSERT INTO {schema}.fences (namespace, first_hash, last_hash, generation, sequence)
                SELECT namespace, p_last + 1, last_hash, generation, sequence FROM {schema}.fences
                WHERE namespace = p_namespace AND last_hash = v_last;
            END IF;
            IF v_first < p_first THEN
                UPDATE {schema}.fences SET last_hash = p_first - 1, writer = NULL
                WHERE namespace = p_namespace AND first_hash = v_first;
            END IF;
            DELETE FROM {schema}.fences WHERE namespace = p_namespace AND first_hash BETWEEN p_first AND p_last;
            INSERT INTO {schema}.fences VALUES (p_namespace, p_first, p_last, p_generation, p_sequence, p_writer);
            RETURN ARRAY[0::bigint, 0::bigint];
        END IF;
    END IF;
    SELECT max(generation) INTO v_generation FROM {schema}.fences WHERE namespace = p_namespace;
    RETURN ARRAY[v_generation];
END
$$;

-- Commits the batches of several shards, and returns the numbers of those that were not fenced. A change without a
-- value is a deletion. A repeated batch is written again, so that its commit waits for synchronous replicas.
CREATE FUNCTION {schema}.commit_batches(
    p_namespace text, p_writer uuid,
    p_firsts bigint[], p_lasts bigint[], p_generations bigint[], p_previous bigint[], p_sequences bigint[],
    p_batches bigint[], p_hashes bigint[], p_keys text[], p_names text[], p_values bytea[], p_is_json boolean[],
    p_expiries bigint[], p_has_deletions boolean)
RETURNS bigint[] LANGUAGE plpgsql AS $$
DECLARE
    v_accepted bigint[];
BEGIN
    WITH accepted AS (
        UPDATE {schema}.fences AS f SET sequence = b.sequence
        FROM unnest(p_firsts, p_lasts, p_generations, p_previous, p_sequences)
            WITH ORDINALITY AS b (first_hash, last_hash, generation, previous, sequence, number)
        WHERE f.namespace = p_namespace AND f.first_hash = b.first_hash AND f.last_hash = b.last_hash
            AND f.generation = b.generation AND f.writer = p_writer AND f.sequence BETWEEN b.previous AND b.sequence
        RETURNING b.number)
    SELECT coalesce(array_agg(number), ARRAY[]::bigint[]) INTO v_accepted FROM accepted;
    INSERT INTO {schema}.entries (namespace, hash, key, name, json_text, raw, expires_ms)
    SELECT p_namespace, c.hash, c.key, c.name, CASE WHEN c.is_json THEN convert_from(c.value, 'UTF8') END,
        CASE WHEN NOT c.is_json THEN c.value END, c.expires_ms
    FROM unnest(p_batches, p_hashes, p_keys, p_names, p_values, p_is_json, p_expiries)
        AS c (batch, hash, key, name, value, is_json, expires_ms)
    WHERE c.value IS NOT NULL AND c.batch = ANY (v_accepted)
    ON CONFLICT (namespace, hash, key, name) DO UPDATE
    SET json_text = excluded.json_text, raw = excluded.raw, expires_ms = excluded.expires_ms;
    IF p_has_deletions THEN
        DELETE FROM {schema}.entries AS e
        USING unnest(p_batches, p_hashes, p_keys, p_names, p_values) AS c (batch, hash, key, name, value)
        WHERE c.value IS NULL AND c.batch = ANY (v_accepted)
            AND e.namespace = p_namespace AND e.hash = c.hash AND e.key = c.key AND e.name = c.name;
    END IF;
    RETURN v_accepted;
END
$$;
