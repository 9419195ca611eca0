using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests the DDL of tables and indexes. All SQLSTATEs but 0A000, and all generated names, are those of PostgreSQL 15.</summary>
public sealed class TableDefinitionTests
{
    private readonly ScenarioHost _host = new(880_010, syncMicros: 200);

    [Fact]
    public void A_new_table_has_its_types_defaults_and_generated_names()
    {
        var answer = Ok(_host.Define("""
            CREATE TABLE "Orders" (
                id bigserial PRIMARY KEY,
                n smallint GENERATED ALWAYS AS IDENTITY (INCREMENT -2 CACHE 5) UNIQUE,
                email varchar(60) NOT NULL CHECK (email <> ''),
                price numeric(8,2) DEFAULT 1 + 0.255 CHECK (price >= 0),
                placed timestamptz NOT NULL DEFAULT now(),
                token uuid DEFAULT GEN_RANDOM_UUID ( ),
                tags text[] DEFAULT '{a,"it''s"}',
                CHECK (price < 100), CHECK (price > n), UNIQUE (email, price), UNIQUE (id));
            CREATE INDEX ON "Orders" (lower(email), placed DESC) INCLUDE (id, price);
            CREATE TABLE log (rowid text)
            """));

        Assert.Equal(["CREATE TABLE", "CREATE INDEX", "CREATE TABLE"], answer.Items.Select(static result => result.Command));
        Assert.Equal(
            """
            CREATE TABLE "Orders" (
                id bigserial NOT NULL,
                n smallint NOT NULL GENERATED ALWAYS AS IDENTITY (START WITH -1 INCREMENT BY -2 CACHE 5),
                email character varying(60) NOT NULL,
                price numeric(8,2) DEFAULT 1::numeric + 0.255,
                placed timestamp with time zone NOT NULL DEFAULT now(),
                token uuid DEFAULT gen_random_uuid(),
                tags text[] DEFAULT '{a,it''s}',
                CONSTRAINT "Orders_pkey" PRIMARY KEY (id),
                CONSTRAINT "Orders_n_key" UNIQUE (n),
                CONSTRAINT "Orders_email_price_key" UNIQUE (email, price),
                INDEX "Orders_lower_placed_id_price_idx" (lower(email), placed DESC) INCLUDE (price),
                CONSTRAINT "Orders_email_check" CHECK (email <> ''),
                CONSTRAINT "Orders_price_check" CHECK (price >= 0),
                CONSTRAINT "Orders_price_check1" CHECK (price < 100),
                CONSTRAINT "Orders_check" CHECK (price > n)
            ) LOCALITY REGIONAL BY TABLE IN PRIMARY REGION
            """,
            _host.ShowCreate("Orders"));
        Assert.Equal(Datum.FromDecimal(1.26m), _host.TableOf("Orders").Spec.Columns[3].Default);
        Assert.Equal(["rowid1"], _host.TableOf("log").Spec.PrimaryKey);
        Assert.True(_host.TableOf("log").Spec.Columns[1] is { Hidden: true, SqlType: "uuid" });

        var (table, column) = (new string('t', 40), new string('c', 40));
        Ok(_host.Define($"CREATE TABLE {table} ({column} int UNIQUE)"));
        Assert.Equal($"{table[..29]}_{column[..29]}_key", _host.TableOf(table).Spec.Indexes[0].Name);
    }

    [Fact]
    public void A_wrong_statement_has_the_state_of_PostgreSQL_and_changes_nothing()
    {
        Ok(_host.Define("""
            CREATE TABLE t (a int PRIMARY KEY, b int UNIQUE, c text CHECK (c <> ''), d int, i int GENERATED ALWAYS AS IDENTITY);
            CREATE INDEX plain ON t (d)
            """));
        var version = _host.TableOf("t").SchemaVersion;

        _host.Expect("""
            42701 CREATE TABLE e (a int, a int)
            42701 CREATE TABLE e (xmin int)
            42704 CREATE TABLE e (a nosuch)
            42P16 CREATE TABLE e (a int PRIMARY KEY, PRIMARY KEY (a))
            42703 CREATE TABLE e (a int, PRIMARY KEY (z))
            42701 CREATE TABLE e (a int, UNIQUE (a, a))
            42601 CREATE TABLE e (a serial DEFAULT 1)
            22023 CREATE TABLE e (a text GENERATED ALWAYS AS IDENTITY)
            22023 CREATE TABLE e (a smallint GENERATED ALWAYS AS IDENTITY (START 100000))
            22P02 CREATE TABLE e (a int DEFAULT 'x')
            42804 CREATE TABLE e (a int DEFAULT true)
            0A000 CREATE TABLE e (a int DEFAULT (SELECT 1))
            42804 CREATE TABLE e (a int CHECK (a))
            42803 CREATE TABLE e (a int CHECK (max(a) > 0))
            42710 CREATE TABLE e (a int CONSTRAINT c CHECK (a > 0), CONSTRAINT c UNIQUE (a))
            42P07 CREATE TABLE e (a int CONSTRAINT plain UNIQUE)
            0A000 CREATE TABLE e (a interval UNIQUE)
            0A000 CREATE TABLE e (a timestamp, b timestamptz GENERATED ALWAYS AS (a) STORED)
            3F000 CREATE TABLE other.e (a int)
            42P07 CREATE TABLE t_pkey (a int)
            notice CREATE TABLE IF NOT EXISTS t (a nosuch)
            42703 CREATE INDEX ON t (z)
            42883 CREATE INDEX ON t (lower(a))
            42809 CREATE INDEX ON plain (a)
            42P07 CREATE INDEX t ON t (a)
            notice CREATE INDEX IF NOT EXISTS plain ON t (a)
            2BP01 DROP INDEX plain, t_b_key
            42809 DROP INDEX IF EXISTS t
            42704 DROP INDEX nosuch
            42P01 DROP TABLE t, nosuch
            notice DROP TABLE IF EXISTS "T"
            42P01 ALTER TABLE nosuch ADD a int
            notice ALTER TABLE IF EXISTS nosuch ADD a int
            42701 ALTER TABLE t DROP d, ADD a int
            42703 ALTER TABLE t ADD y int, DROP y
            notice ALTER TABLE t ADD IF NOT EXISTS a int UNIQUE, DROP IF EXISTS z, DROP CONSTRAINT IF EXISTS z
            42P16 ALTER TABLE t ADD PRIMARY KEY (b)
            42P16 ALTER TABLE t ALTER a DROP NOT NULL
            42703 ALTER TABLE t DROP a, DROP nosuch
            42701 ALTER TABLE t RENAME a TO b
            42P07 ALTER TABLE t RENAME TO plain
            42704 ALTER TABLE t DROP CONSTRAINT plain
            42710 ALTER TABLE t ADD CONSTRAINT t_b_key CHECK (true)
            42804 ALTER TABLE t ALTER c TYPE int
            42804 ALTER TABLE t ALTER d TYPE uuid
            42703 ALTER TABLE t ALTER d TYPE bigint USING nosuch + 1
            55000 ALTER TABLE t ALTER d ADD GENERATED ALWAYS AS IDENTITY
            55000 ALTER TABLE t ALTER d DROP IDENTITY
            42601 ALTER TABLE t ALTER i DROP DEFAULT
            42P01 VACUUM nosuch
            42703 ANALYZE t (z)
            ok VACUUM ANALYZE t (a)
            ok ALTER TABLE t SET (fillfactor = 70)
            """);

        Assert.Equal(version, _host.TableOf("t").SchemaVersion);
        Assert.Equal("29", _host.Define("SELECT 1; DROP INDEX plain, nosuch").Error!.Facts!["position"]);
    }

    [Fact]
    [Long]
    public void Alter_table_tests_the_rows_and_reverts_a_failed_statement()
    {
        Ok(_host.Define("CREATE TABLE t (id int PRIMARY KEY, name text, n int, w real CHECK (w > 0)); CREATE INDEX ON t (n, w)"));
        _host.Fill(1, "t", [Row(1, "long"), Row(2, "long")]);
        var before = _host.ShowCreate("t");

        _host.Expect("""
            23502 ALTER TABLE t ADD x int UNIQUE CHECK (x > 0), ALTER n SET NOT NULL
            23502 ALTER TABLE t ADD x int NOT NULL
            23505 ALTER TABLE t ADD x int DEFAULT 1 UNIQUE
            23505 CREATE UNIQUE INDEX ON t (name)
            23514 ALTER TABLE t DROP CONSTRAINT t_w_check, ADD UNIQUE (n), ADD CHECK (id > 1)
            22012 ALTER TABLE t ADD CHECK (1 / (id - 1) > 0)
            22001 ALTER TABLE t ALTER name TYPE varchar(3)
            23514 ALTER TABLE t ADD x serial CHECK (x > 1)
            """);
        Assert.Equal(before, _host.ShowCreate("t"));

        _host.Expect("""
            ok ALTER TABLE t ADD active boolean NOT NULL DEFAULT true, ADD since timestamptz NOT NULL DEFAULT now(), DROP w
            ok ALTER TABLE t ALTER name TYPE varchar(4), ALTER name SET NOT NULL, ALTER name SET DEFAULT 'x', ADD CHECK (name <> '')
            ok ALTER TABLE t ALTER n TYPE numeric(12,2), ALTER id TYPE bigint, ALTER active DROP DEFAULT, ALTER active DROP NOT NULL
            ok ALTER TABLE t ALTER id ADD GENERATED ALWAYS AS IDENTITY (START 3), ALTER id SET GENERATED BY DEFAULT
            ok ALTER TABLE t RENAME name TO title
            ok ALTER TABLE t RENAME CONSTRAINT t_name_check TO titled
            ok ALTER TABLE t RENAME TO u
            42703 SELECT name FROM u
            ok CREATE TABLE t (name text)
            ok ALTER TABLE u ADD name text
            """);
        Assert.Equal(
            """
            CREATE TABLE u (
                id bigint NOT NULL GENERATED BY DEFAULT AS IDENTITY (START WITH 3),
                title character varying(4) NOT NULL DEFAULT 'x',
                n numeric(12,2),
                active boolean,
                since timestamp with time zone NOT NULL DEFAULT now(),
                name text,
                CONSTRAINT t_pkey PRIMARY KEY (id),
                CONSTRAINT titled CHECK (title <> ''::text)
            ) LOCALITY REGIONAL BY TABLE IN PRIMARY REGION
            """,
            _host.ShowCreate("u"));
        Assert.Equal("2 1", _host.Query(7, "SELECT count(*), count(DISTINCT since) FROM u WHERE active AND since < now()").Text());
    }

    [Fact]
    [Long]
    public void A_primary_key_can_be_added_dropped_and_named_again()
    {
        _host.Expect("""
            ok CREATE TABLE loose (a int); CREATE TABLE keyed (a int PRIMARY KEY, b int)
            ok ALTER TABLE loose ADD PRIMARY KEY (a), ADD n serial
            42P16 ALTER TABLE loose ALTER a DROP NOT NULL
            ok ALTER INDEX loose_pkey RENAME TO first
            2BP01 DROP INDEX first
            ok ALTER TABLE keyed DROP CONSTRAINT keyed_pkey
            42704 ALTER TABLE keyed DROP CONSTRAINT keyed_pkey
            ok ALTER TABLE keyed ADD CONSTRAINT "PK_Keyed" PRIMARY KEY (a)
            """);

        Assert.Equal("PK_Keyed", _host.TableOf("keyed").Spec.PrimaryKeyName);
        Assert.True(_host.TableOf("loose").Spec is
        {
            PrimaryKey: ["a"], PrimaryKeyName: "first", Columns: [{ Nullable: false }, { Sequence: not null }], Indexes: [],
        });
        Ok(_host.Define("ALTER TABLE loose DROP CONSTRAINT first; CREATE INDEX i ON loose (a); DROP INDEX i; DROP TABLE keyed, keyed"));
        Assert.Empty(_host.TableOf("loose").Spec.Indexes);
        Assert.Equal("42P01", _host.Define("TABLE keyed").Error!.Facts!["sqlstate"]);
    }

    [Fact]
    [Long]
    public void A_failed_statement_keeps_the_columns_and_constraints_that_it_drops()
    {
        Ok(_host.Define("""
            CREATE TABLE t (id int PRIMARY KEY, a int UNIQUE CHECK (a > 0), n int CONSTRAINT chk CHECK (n > 0), m int, UNIQUE (a, m));
            INSERT INTO t VALUES (1, 10, 5, 7), (2, 20, 5, 7)
            """));
        IEnumerable<string> Parts() => _host.ShowCreate("t").Split('\n').Select(static line => line.TrimEnd(',')).Order();
        string[] before = [.. Parts()];

        _host.Expect("""
            23502 ALTER TABLE t DROP a, ADD b text NOT NULL
            23502 ALTER TABLE t DROP a, ADD a text NOT NULL
            23505 ALTER TABLE t DROP a, ADD IF NOT EXISTS a int DEFAULT 1, ADD UNIQUE (a)
            23514 ALTER TABLE t DROP a, ALTER m SET NOT VISIBLE, ADD CONSTRAINT t_a_check CHECK (n > 5)
            23505 ALTER TABLE t DROP CONSTRAINT t_a_key, ADD CONSTRAINT t_a_key UNIQUE (n)
            23505 ALTER TABLE t DROP a, ALTER id TYPE numeric USING 1
            22003 ALTER TABLE t DROP CONSTRAINT chk, ALTER m TYPE numeric(1,1)
            """);
        Assert.Equal(before, Parts());
        Assert.Equal("1 10 5 7; 2 20 5 7", _host.Query(7, "SELECT * FROM t ORDER BY id").Text());

        _host.Expect("23514 ALTER TABLE t DROP CONSTRAINT chk, ALTER n TYPE bigint, ADD CONSTRAINT chk CHECK (n > 5)");
        Assert.Equal(before, Parts());

        Ok(_host.Define("ALTER TABLE t DROP a, ALTER m TYPE numeric, ADD a text UNIQUE"));
        Assert.Equal("1 5 7 null; 2 5 7 null", _host.Query(7, "SELECT * FROM t ORDER BY id").Text());
        Assert.True(_host.TableOf("t").Spec is { Indexes: [{ Name: "t_a_key" }], Checks: [{ Name: "chk" }] });
    }

    [Theory]
    [Long]
    [InlineData("DROP INDEX i")]
    [InlineData("ALTER TABLE t DROP a")]
    public void An_index_can_be_dropped_while_it_is_being_built(string drop)
    {
        Ok(_host.Define("CREATE TABLE t (id int PRIMARY KEY, a int) LOCALITY REGIONAL IN 'europe-west1'"));
        var add = new IndexWork.Add(new("i", ["a"]));
        var build = Ok(_host.Ask(1, store => store.WorkOnIndexAsync(new(SqlHost.Database, "t"), add, SqlHost.Patient, default))).Id;
        Ok(_host.Ask(1, store => store.SteerOperationAsync(build, OperationCommand.Pause, SqlHost.Patient, default)));

        Ok(_host.Define("ALTER TABLE t ADD b int"));
        Ok(_host.Define(drop));

        Assert.Equal(OperationState.Cancelled, Ok(_host.Ask(1, store => store.GetOperationAsync(build, SqlHost.Patient, default))).State);
        Assert.Empty(_host.TableOf("t").Spec.Indexes);
    }

    [Fact]
    [Long]
    public void An_identity_accepts_the_name_that_its_sequence_has()
    {
        _host.Expect("""
            42P07 CREATE TABLE t (a int GENERATED ALWAYS AS IDENTITY (SEQUENCE NAME t))
            3F000 CREATE TABLE t (a int GENERATED ALWAYS AS IDENTITY (SEQUENCE NAME other.t_a_seq))
            ok CREATE TABLE t (a int GENERATED ALWAYS AS IDENTITY (sequence name "t_a_seq" MAXVALUE 2147483647 CACHE 1), b int NOT NULL)
            ok ALTER TABLE public.t ALTER b ADD GENERATED BY DEFAULT AS IDENTITY (SEQUENCE NAME public.t_b_seq START WITH 5 NO MINVALUE)
            """);

        Assert.Equal("1 5", _host.Query(1, "SELECT nextval('t_a_seq'), nextval('t_b_seq')").Text());
    }

    private static RowWrite Row(long id, string name) =>
        new(WriteKind.Put, [Datum.FromInt64(id)], [new("name", Datum.FromString(name))], Precondition.None);
}
