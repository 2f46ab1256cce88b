INSERT INTO {schema}.migrations VALUES (2, 1);

-- Tells this database from others. A backup or a replica has the same identity.
CREATE TABLE {schema}.identity (id uuid PRIMARY KEY);

INSERT INTO {schema}.identity VALUES (gen_random_uuid());

-- The cluster that uses each namespace. While its heartbeat is fresh, no other cluster gets in. "heartbeat" is NULL if
-- the cluster has released the lease. "settings" is the namespace settings of a cluster without disks, as JSON.
CREATE TABLE {schema}.clusters (
    namespace        text    PRIMARY KEY,
    cluster          text    NOT NULL DEFAULT '',
    name             text    NOT NULL DEFAULT '',
    allowed_name     text    NOT NULL DEFAULT '',
    epoch            bigint  NOT NULL DEFAULT 0,
    beat             bigint  NOT NULL DEFAULT 0,
    heartbeat        timestamptz,
    generation_floor bigint  NOT NULL DEFAULT 0,
    event_floor      bigint  NOT NULL DEFAULT 0,
    awaits_epoch     boolean NOT NULL DEFAULT false,
    is_accepted      boolean NOT NULL DEFAULT false,
    has_lost_writes  boolean NOT NULL DEFAULT false,
    settings         bytea   NOT NULL DEFAULT ''
);

-- Where nodes without disks find each other.
CREATE TABLE {schema}.nodes (
    namespace text        NOT NULL,
    name      text        NOT NULL,
    address   text        NOT NULL,
    heartbeat timestamptz NOT NULL,
    PRIMARY KEY (namespace, name, address)
);

-- Whoever can read this can join the nodes that have no secret of their own.
CREATE TABLE {schema}.node_secret (secret text PRIMARY KEY);

INSERT INTO {schema}.node_secret VALUES (replace(gen_random_uuid()::text || gen_random_uuid()::text, '-', ''));

-- Replaces a row of "clusters" that has not changed since it was read. With a generation floor, it also fences every
-- owner. Returns the new epoch, or nothing.
CREATE FUNCTION {schema}.begin_epoch(
    p_namespace text, p_seen_cluster text, p_seen_epoch bigint, p_seen_heartbeat bigint, p_seen_awaits_epoch boolean,
    p_cluster text, p_name text, p_allowed_name text, p_epoch bigint, p_beat bigint, p_generation_floor bigint,
    p_event_floor bigint, p_is_accepted boolean, p_has_lost_writes boolean)
RETURNS bigint[] LANGUAGE plpgsql AS $$
DECLARE
    v_highest bigint;
BEGIN
    INSERT INTO {schema}.clusters (namespace) VALUES (p_namespace) ON CONFLICT DO NOTHING;
    UPDATE {schema}.clusters
    SET cluster = p_cluster, name = p_name, allowed_name = p_allowed_name, epoch = p_epoch, beat = p_beat,
        heartbeat = clock_timestamp(), generation_floor = p_generation_floor, event_floor = p_event_floor,
        awaits_epoch = false, is_accepted = p_is_accepted, has_lost_writes = p_has_lost_writes
    WHERE namespace = p_namespace AND cluster = p_seen_cluster AND epoch = p_seen_epoch
        AND awaits_epoch = p_seen_awaits_epoch
        AND coalesce((extract(epoch FROM heartbeat) * 1000000)::bigint, 0) = p_seen_heartbeat;
    IF NOT FOUND THEN
        RETURN ARRAY[]::bigint[];
    END IF;
    IF p_generation_floor > 0 THEN
        WITH fenced AS (UPDATE {schema}.fences SET writer = NULL WHERE namespace = p_namespace RETURNING generation)
        SELECT max(generation) INTO v_highest FROM fenced;
        UPDATE {schema}.clusters SET generation_floor = greatest(generation_floor, v_highest)
        WHERE namespace = p_namespace;
    END IF;
    RETURN ARRAY[p_epoch];
END
$$;

-- Claims a range for the cluster that holds the lease. Returns nothing for any other. The lock makes a new epoch wait
-- for this claim, so that it fences it.
CREATE FUNCTION {schema}.claim_in_epoch(
    p_cluster text, p_epoch bigint,
    p_namespace text, p_writer uuid, p_first bigint, p_last bigint, p_generation bigint, p_sequence bigint)
RETURNS bigint[] LANGUAGE plpgsql AS $$
DECLARE
    v_cluster text;
    v_epoch   bigint;
BEGIN
    SELECT cluster, epoch INTO v_cluster, v_epoch FROM {schema}.clusters WHERE namespace = p_namespace FOR SHARE;
    IF coalesce(v_cluster, '') <> p_cluster OR coalesce(v_epoch, 0) <> p_epoch THEN
        RETURN ARRAY[]::bigint[];
    END IF;
    RETURN {schema}.claim_range(p_namespace, p_writer, p_first, p_last, p_generation, p_sequence);
END
$$;

-- While a snapshot is open, PostgreSQL keeps every version of a row, and a lookup visits them from the oldest to the
-- newest. So the next two functions read the indexes backwards.
-- Both turn off "jit". In tables that a snapshot has bloated, estimates can pass its threshold, and PostgreSQL would then
-- compile their statements again at each call.
CREATE OR REPLACE FUNCTION {schema}.read_keys(p_namespace text, p_hashes bigint[], p_firsts bigint[])
RETURNS TABLE (
    hash bigint, key text, name text, json_text text, raw bytea, expires_ms bigint, generation bigint, sequence bigint)
LANGUAGE plpgsql AS $$
DECLARE
    v_setting text := set_config('enable_seqscan', 'off', true) || set_config('enable_bitmapscan', 'off', true)
        || set_config('jit', 'off', true);
BEGIN
    -- OFFSET keeps a subquery from becoming a join. Hiding the arrays' lengths lets the plan be reused.
    RETURN QUERY
    SELECT found.* FROM unnest((SELECT p_hashes)::bigint[]) AS wanted (hash), LATERAL (
        SELECT e.hash, e.key, e.name, e.json_text, e.raw, e.expires_ms, 0::bigint, 0::bigint FROM {schema}.entries AS e
        WHERE e.namespace = p_namespace AND e.hash = wanted.hash OFFSET 0) AS found
    UNION ALL
    SELECT found.* FROM unnest((SELECT p_firsts)::bigint[]) AS wanted (hash), LATERAL (
        SELECT f.first_hash, NULL::text, NULL::text, NULL::text, NULL::bytea, f.last_hash, f.generation, f.sequence
        FROM {schema}.fences AS f WHERE f.namespace = p_namespace AND f.first_hash <= wanted.hash
        ORDER BY f.first_hash DESC LIMIT 1) AS found
    WHERE found.first_hash = wanted.hash;
END
$$;

CREATE OR REPLACE FUNCTION {schema}.commit_batches(
    p_namespace text, p_writer uuid,
    p_firsts bigint[], p_lasts bigint[], p_generations bigint[], p_previous bigint[], p_sequences bigint[],
    p_batches bigint[], p_hashes bigint[], p_keys text[], p_names text[], p_values bytea[], p_is_json boolean[],
    p_expiries bigint[], p_has_deletions boolean)
RETURNS bigint[] LANGUAGE plpgsql AS $$
DECLARE
    v_setting  text := set_config('enable_seqscan', 'off', true) || set_config('enable_bitmapscan', 'off', true)
        || set_config('plan_cache_mode', 'force_generic_plan', true) || set_config('jit', 'off', true);
    v_accepted bigint[];
    v_updated  bigint;
    v_inserted bigint;
BEGIN
    -- "+ 0" keeps the planner from using the index for the outer condition.
    WITH renewed AS (
        UPDATE {schema}.fences AS f SET sequence = p_sequences[i]
        FROM unnest(p_firsts) WITH ORDINALITY AS b (first, i), LATERAL (
            SELECT ctid FROM {schema}.fences WHERE namespace = p_namespace AND first_hash <= b.first
            ORDER BY first_hash DESC LIMIT 1) AS newest
        WHERE f.ctid = newest.ctid AND f.first_hash + 0 = b.first AND f.last_hash = p_lasts[i]
            AND f.generation = p_generations[i] AND f.writer = p_writer
            AND f.sequence BETWEEN p_previous[i] AND p_sequences[i]
        RETURNING i)
    SELECT ARRAY(SELECT * FROM renewed) INTO v_accepted;
    -- The others are fenced, or another attempt of their batch has just replaced that version of the row.
    FOR i IN 1 .. cardinality(p_firsts) LOOP
        CONTINUE WHEN i = ANY (v_accepted);
        UPDATE {schema}.fences SET sequence = p_sequences[i]
        WHERE namespace = p_namespace AND first_hash = p_firsts[i] AND last_hash = p_lasts[i]
            AND generation = p_generations[i] AND writer = p_writer
            AND sequence BETWEEN p_previous[i] AND p_sequences[i];
        IF FOUND THEN
            v_accepted := array_append(v_accepted, i::bigint);
        END IF;
    END LOOP;
    -- With "=" instead of BETWEEN, the planner would ignore the order.
    UPDATE {schema}.entries AS e
    SET json_text = CASE WHEN c.is_json THEN convert_from(c.value, 'UTF8') END,
        raw = CASE WHEN NOT c.is_json THEN c.value END, expires_ms = c.expires_ms
    FROM unnest(p_batches, p_hashes, p_keys, p_names, p_values, p_is_json, p_expiries)
        AS c (batch, hash, key, name, value, is_json, expires_ms)
    WHERE c.value IS NOT NULL AND c.batch = ANY (v_accepted) AND e.ctid = (
        SELECT ctid FROM {schema}.entries
        WHERE namespace = p_namespace AND hash = c.hash AND key = c.key AND name BETWEEN c.name AND c.name
        ORDER BY name DESC LIMIT 1);
    GET DIAGNOSTICS v_updated = ROW_COUNT;
    IF v_updated = cardinality(p_batches) THEN
        RETURN v_accepted;
    END IF;
    INSERT INTO {schema}.entries (namespace, hash, key, name, json_text, raw, expires_ms)
    SELECT p_namespace, c.hash, c.key, c.name, CASE WHEN c.is_json THEN convert_from(c.value, 'UTF8') END,
        CASE WHEN NOT c.is_json THEN c.value END, c.expires_ms
    FROM unnest(p_batches, p_hashes, p_keys, p_names, p_values, p_is_json, p_expiries)
        AS c (batch, hash, key, name, value, is_json, expires_ms)
    WHERE c.value IS NOT NULL AND c.batch = ANY (v_accepted) AND (
        SELECT ctid FROM {schema}.entries
        WHERE namespace = p_namespace AND hash = c.hash AND key = c.key AND name BETWEEN c.name AND c.name
        ORDER BY name DESC LIMIT 1) IS NULL;
    GET DIAGNOSTICS v_inserted = ROW_COUNT;
    IF v_updated + v_inserted < (
        SELECT count(value) FROM unnest(p_batches, p_values) AS c (batch, value) WHERE batch = ANY (v_accepted)) THEN
        RAISE serialization_failure USING MESSAGE = 'a row of "entries" was changed by another session';
    END IF;
    IF p_has_deletions THEN
        FOR i IN 1 .. cardinality(p_batches) LOOP
            IF p_values[i] IS NULL AND p_batches[i] = ANY (v_accepted) THEN
                DELETE FROM {schema}.entries
                WHERE namespace = p_namespace AND hash = p_hashes[i] AND key = p_keys[i] AND name = p_names[i];
            END IF;
        END LOOP;
    END IF;
    RETURN v_accepted;
END
$$;

-- Like "read_keys", and also reads the values of some keys, and single values. The pages of an entity's collections
-- have its hash, and its key with a suffix, so that the entity can be read without them.
CREATE FUNCTION {schema}.read_values(
    p_namespace text, p_firsts bigint[], p_hashes bigint[], p_key_hashes bigint[], p_keys text[],
    p_value_hashes bigint[], p_value_keys text[], p_value_names text[])
RETURNS TABLE (
    hash bigint, key text, name text, json_text text, raw bytea, expires_ms bigint, generation bigint, sequence bigint)
LANGUAGE plpgsql AS $$
DECLARE
    v_setting text := set_config('enable_seqscan', 'off', true) || set_config('enable_bitmapscan', 'off', true)
        || set_config('jit', 'off', true);
BEGIN
    RETURN QUERY
    SELECT found.* FROM unnest((SELECT p_hashes)::bigint[]) AS wanted (hash), LATERAL (
        SELECT e.hash, e.key, e.name, e.json_text, e.raw, e.expires_ms, 0::bigint, 0::bigint FROM {schema}.entries AS e
        WHERE e.namespace = p_namespace AND e.hash = wanted.hash OFFSET 0) AS found
    UNION ALL
    SELECT found.* FROM unnest((SELECT p_key_hashes)::bigint[], (SELECT p_keys)::text[])
        AS wanted (hash, key), LATERAL (
        SELECT e.hash, e.key, e.name, e.json_text, e.raw, e.expires_ms, 0::bigint, 0::bigint FROM {schema}.entries AS e
        WHERE e.namespace = p_namespace AND e.hash = wanted.hash AND e.key = wanted.key OFFSET 0) AS found
    UNION ALL
    SELECT found.* FROM unnest(
        (SELECT p_value_hashes)::bigint[], (SELECT p_value_keys)::text[], (SELECT p_value_names)::text[])
        AS wanted (hash, key, name), LATERAL (
        SELECT e.hash, e.key, e.name, e.json_text, e.raw, e.expires_ms, 0::bigint, 0::bigint FROM {schema}.entries AS e
        WHERE e.namespace = p_namespace AND e.hash = wanted.hash AND e.key = wanted.key AND e.name = wanted.name
        OFFSET 0) AS found
    UNION ALL
    SELECT found.* FROM unnest((SELECT p_firsts)::bigint[]) AS wanted (hash), LATERAL (
        SELECT f.first_hash, NULL::text, NULL::text, NULL::text, NULL::bytea, f.last_hash, f.generation, f.sequence
        FROM {schema}.fences AS f WHERE f.namespace = p_namespace AND f.first_hash <= wanted.hash
        ORDER BY f.first_hash DESC LIMIT 1) AS found
    WHERE found.first_hash = wanted.hash;
END
$$;

-- Like "read_values" for one page of a collection, which a turn waits for. Its plan is much cheaper to start.
CREATE FUNCTION {schema}.read_page(p_namespace text, p_first bigint, p_hash bigint, p_key text, p_name text)
RETURNS TABLE (
    hash bigint, key text, name text, json_text text, raw bytea, expires_ms bigint, generation bigint, sequence bigint)
LANGUAGE plpgsql AS $$
DECLARE
    v_setting text := set_config('enable_seqscan', 'off', true) || set_config('enable_bitmapscan', 'off', true)
        || set_config('plan_cache_mode', 'force_generic_plan', true) || set_config('jit', 'off', true);
BEGIN
    RETURN QUERY
    SELECT e.hash, e.key, e.name, e.json_text, e.raw, e.expires_ms, 0::bigint, 0::bigint FROM {schema}.entries AS e
    WHERE e.namespace = p_namespace AND e.hash = p_hash AND e.key = p_key AND e.name = p_name
    UNION ALL (
    SELECT f.first_hash, NULL::text, NULL::text, NULL::text, NULL::bytea, f.last_hash, f.generation, f.sequence
    FROM {schema}.fences AS f WHERE f.namespace = p_namespace AND f.first_hash <= p_first
    ORDER BY f.first_hash DESC LIMIT 1);
END
$$;

-- The next four functions compute XXH64 on unsigned 64-bit numbers, which are held in "numeric".

CREATE FUNCTION {schema}.xxh_xor(a numeric, b numeric) RETURNS numeric LANGUAGE sql IMMUTABLE AS $$
    SELECT (div(a, 4294967296)::bigint # div(b, 4294967296)::bigint) * 4294967296::numeric
        + (mod(a, 4294967296)::bigint # mod(b, 4294967296)::bigint)
$$;

-- (value rotated left by bits) * factor + addend
CREATE FUNCTION {schema}.xxh_mix(value numeric, bits integer, factor numeric, addend numeric)
RETURNS numeric LANGUAGE sql IMMUTABLE AS $$
    SELECT mod((mod(shifted, 18446744073709551616) + div(shifted, 18446744073709551616)) * factor + addend,
        18446744073709551616)
    FROM (SELECT mod(value, 18446744073709551616) * (1::bigint << bits) AS shifted) AS wide
$$;

CREATE FUNCTION {schema}.xxh_read(bytes bytea, start integer, count integer)
RETURNS numeric LANGUAGE sql IMMUTABLE AS $$
    SELECT sum(get_byte(bytes, start + i)::numeric * (1::bigint << (8 * i))) FROM generate_series(0, count - 1) AS i
$$;

-- The column "hash" of a key.
CREATE FUNCTION {schema}.hash_of(p_key text) RETURNS bigint LANGUAGE plpgsql IMMUTABLE STRICT AS $$
DECLARE
    p1    CONSTANT numeric := 11400714785074694791;
    p2    CONSTANT numeric := 14029467366897019727;
    p3    CONSTANT numeric := 1609587929392839161;
    p4    CONSTANT numeric := 9650029242287828579;
    p5    CONSTANT numeric := 2870177450012600261;
    bytes CONSTANT bytea := convert_to(p_key, 'UTF8');
    lanes numeric[] := ARRAY[p1 + p2, p2, 0, 18446744073709551616 - p1];
    done  integer := 0;
    h     numeric := p5;
BEGIN
    WHILE length(bytes) - done >= 32 LOOP
        FOR i IN 1 .. 4 LOOP
            lanes[i] := {schema}.xxh_mix(lanes[i] + {schema}.xxh_read(bytes, done, 8) * p2, 31, p1, 0);
            done := done + 8;
        END LOOP;
    END LOOP;
    IF done > 0 THEN
        h := 0;
        FOR i IN 1 .. 4 LOOP
            h := {schema}.xxh_mix(lanes[i], (ARRAY[1, 7, 12, 18])[i], 1, h);
        END LOOP;
        FOR i IN 1 .. 4 LOOP
            h := {schema}.xxh_mix({schema}.xxh_xor(h, {schema}.xxh_mix(lanes[i] * p2, 31, p1, 0)), 0, p1, p4);
        END LOOP;
    END IF;
    h := {schema}.xxh_mix(h, 0, 1, length(bytes));
    WHILE length(bytes) - done >= 8 LOOP
        h := {schema}.xxh_xor(h, {schema}.xxh_mix({schema}.xxh_read(bytes, done, 8) * p2, 31, p1, 0));
        h := {schema}.xxh_mix(h, 27, p1, p4);
        done := done + 8;
    END LOOP;
    IF length(bytes) - done >= 4 THEN
        h := {schema}.xxh_xor(h, {schema}.xxh_mix({schema}.xxh_read(bytes, done, 4), 0, p1, 0));
        h := {schema}.xxh_mix(h, 23, p2, p3);
        done := done + 4;
    END IF;
    FOR i IN done .. length(bytes) - 1 LOOP
        h := {schema}.xxh_mix({schema}.xxh_xor(h, {schema}.xxh_mix(get_byte(bytes, i), 0, p5, 0)), 11, p1, 0);
    END LOOP;
    h := {schema}.xxh_mix({schema}.xxh_xor(h, div(h, 8589934592)), 0, p2, 0);
    h := {schema}.xxh_mix({schema}.xxh_xor(h, div(h, 536870912)), 0, p3, 0);
    RETURN {schema}.xxh_xor(h, div(h, 4294967296)) - 9223372036854775808;
END
$$;

-- The rows of the view "state" for one key, found by the index.
CREATE FUNCTION {schema}.find(p_namespace text, p_key text) RETURNS SETOF {schema}.state LANGUAGE sql STABLE AS $$
    SELECT namespace, key, name, json_text::jsonb, raw, to_timestamp(nullif(expires_ms, 0)::float8 / 1000)
    FROM {schema}.entries
    WHERE namespace = p_namespace AND hash = (SELECT {schema}.hash_of(p_key)) AND key = p_key
        AND (expires_ms = 0 OR expires_ms::float8 > extract(epoch FROM now())::float8 * 1000)
$$;

-- Finds the unfinished work of entities, for operators. Writes wait while an index is built, so in a large table an
-- administrator creates it concurrently.
DO $$
BEGIN
    IF (SELECT pg_has_role(relowner, 'USAGE') AND pg_relation_size(oid) <= 32 << 20 FROM pg_catalog.pg_class
        WHERE oid = pg_typeof(NULL::{schema}.entries)::text::regclass) THEN
        CREATE INDEX IF NOT EXISTS entries_work ON {schema}.entries (namespace, hash, key, name)
        WHERE name ~ '^~divvy/[^/]*/(out/|effect:|parked/|bundle:$)';
    END IF;
END
$$;
