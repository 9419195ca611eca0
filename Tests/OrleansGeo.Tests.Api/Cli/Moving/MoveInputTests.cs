using OrleansGeo.Cli;
using OrleansGeo.Cli.Moving;
using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Tests.Api.Cli.Moving;

/// <summary>Tests the input of a move: its arguments, the file of localities, and a dump.</summary>
public sealed class MoveInputTests : IDisposable
{
    private const string Source = "postgres://ann:secret@127.0.0.1:1/shop";

    private readonly Geo _geo = new(url: null);

    public void Dispose() => _geo.Dispose();

    [Theory]
    [InlineData("must have the form", "mysql://ann:secret@127.0.0.1/shop", "shop")]
    [InlineData("must have the form", "postgres://ann:a/secret@127.0.0.1/shop", "shop")]
    [InlineData("must have the form", "shop", Source)]
    [InlineData("only these parameters", "postgres://127.0.0.1/shop?secret", "shop")]
    [InlineData("a host and a database", "postgres://ann:secret@127.0.0.1", "shop")]
    [InlineData("sslmode must be", Source + "?sslmode=on", "shop")]
    [InlineData("needs the file", Source + "?sslmode=verify-ca&sslrootcert=missing", "shop")]
    [InlineData("needs sslmode=verify-full", Source + "?sslmode=require&sslrootcert=system", "shop")]
    [InlineData("only these parameters", Source + "?sslcrl=revoked", "shop")]
    [InlineData("require_auth must be", Source + "?require_auth=trust", "shop")]
    [InlineData("require_auth must be", Source + "?require_auth=md5,!password", "shop")]
    [InlineData("does not allow", Source + "?require_auth=md5&channel_binding=require", "shop")]
    [InlineData("does not allow", Source + "?require_auth=!scram-sha-256&channel_binding=require", "shop")]
    [InlineData("one for each host", "postgres://ann:secret@/shop?host=a,b,c&port=1,2", "shop")]
    [InlineData("Unrecognized", "a", "b", Source)]
    [InlineData("Unrecognized", "a", "b", "Host=h;Password=secret")]
    [InlineData("name of a database", Source, Source)]
    [InlineData("only one of", Source, "shop", "--check", "--finish")]
    [InlineData("--jobs must be", Source, "shop", "--jobs", "0")]
    [InlineData("--reader needs --finish", Source, "shop", "--reader", "bo")]
    [InlineData("neither --curl", Source, "shop", "--curl")]
    [InlineData("HOST:PORT", Source, "shop", "--sql-address", "localhost")]
    [InlineData("cannot be read", Source, "shop", "--localities", "missing")]
    public async Task Wrong_command_is_refused_without_showing_the_password(string expected, params string[] arguments)
    {
        var said = await _geo.FailAsync(ExitCodes.Usage, ["move", .. arguments]);
        Assert.Contains(expected, said, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", said, StringComparison.Ordinal);
    }

    [Fact]
    public void Address_takes_from_the_environment_what_its_URL_leaves_out()
    {
        var variables = new Dictionary<string, string> { ["PGPASSWORD"] = "secret", ["PGUSER"] = "bo" };
        var address = SourceAddress.Parse("postgresql://a%40b@[::1]/my%20shop?sslmode=require", variables.GetValueOrDefault);
        var settings = address.Servers[0][0].ToSettings();
        Assert.Equal(("::1", "my shop", "a@b", "secret"), (settings.Host, settings.Database, settings.Username, settings.Password));
        Assert.DoesNotContain("secret", address.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("postgres://a,b:7/shop", "a:5432 Require, a:5432 Disable, b:7 Require, b:7 Disable")]
    [InlineData("postgres:///shop?host=/run/postgresql&sslmode=verify-full", "/run/postgresql:5432 Disable")]
    [InlineData("postgres://%2Frun:7/shop?sslmode=require", "/run:7 Disable")]
    [InlineData("postgres://a/shop?sslrootcert=system", "a:5432 VerifyFull")]
    [InlineData("postgres://a/shop?sslmode=allow&require_auth=scram-sha-256,md5", "a:5432 Disable, a:5432 Require")]
    public void Address_has_the_routes_that_libpq_would_try(string url, string expected)
    {
        var routes = SourceAddress.Parse(url, static name => name == "HOME" ? "/missing" : null).Servers.SelectMany(static some => some);
        var settings = routes.Select(static route => route.ToSettings());
        Assert.Equal(expected, string.Join(", ", settings.Select(static one => $"{one.Host}:{one.Port} {one.SslMode}")));
    }

    [Theory]
    [InlineData("password,md5,gss,sspi,scram-sha-256,none", "Password,MD5,GSS,SSPI,ScramSHA256,None")]
    [InlineData("!password,!md5", "!Password,!MD5")]
    [InlineData("!password&channel_binding=require", "ScramSHA256")]
    [InlineData("md5,scram-sha-256&channel_binding=require", "ScramSHA256")]
    public void Address_takes_the_ways_to_sign_in_by_the_names_of_libpq(string methods, string expected)
    {
        var address = SourceAddress.Parse($"postgres://a/shop?sslmode=disable&require_auth={methods}", static _ => null);
        Assert.Equal(expected, address.Servers[0][0].ToSettings().RequireAuth);
    }

    [Fact]
    public async Task Password_file_that_libpq_would_ignore_is_refused() => Assert.Contains(
        "chmod 600",
        await _geo.FailAsync(ExitCodes.Usage, "move", $"postgres://ann@127.0.0.1:1/shop?passfile={_geo.File("passwords", "")}", "shop"),
        StringComparison.Ordinal);

    [Fact]
    public void Variable_of_libpq_that_a_move_cannot_follow_is_refused() => Assert.Contains(
        "PGSSLCRL",
        Assert.Throws<CommandFailedException>(() => SourceAddress.Parse(Source, static name => name == "PGSSLCRL" ? "a" : null)).Message,
        StringComparison.Ordinal);

    [Theory]
    [InlineData("prices GLOBAL", "line 1: write SCHEMA.TABLE")]
    [InlineData("-- none\npublic.prices", "line 2: write SCHEMA.TABLE")]
    [InlineData("public.prices GLOBAL; DROP TABLE t", "without a semicolon")]
    [InlineData("public.prices REGIONAL IN \"us", "line 1")]
    [InlineData("public.lines REGIONAL BY ROW FOLLOWS orders (o)", "line 1: public.lines follows public.orders, so that table needs")]
    [InlineData("a.t GLOBAL\nb.u REGIONAL BY ROW FOLLOWS a.t (o)", "line 2: b.u follows a.t, so that table needs a line with REGIONAL BY")]
    [InlineData("a.t REGIONAL BY ROW FOLLOWS t (o)", "cannot follow itself: a.t follows a.t.")]
    [InlineData("a.t REGIONAL BY ROW FOLLOWS u (o)\na.u REGIONAL BY ROW FOLLOWS t (o)", "a.t follows a.u follows a.t.")]
    [InlineData("a.t GLOBAL FOLLOWS u (o)", "write REGIONAL BY ROW before FOLLOWS")]
    [InlineData("a.t REGIONAL IN \"us\" FOLLOWS u (o)", "write REGIONAL BY ROW before FOLLOWS")]
    [InlineData("a.t REGIONAL BY ROW AS CASE WHEN c = 1 THEN 'a' ELSE 'b' END FOLLOWS u (o)", "without a region or CASE")]
    [InlineData("a.t REGIONAL BY ROW FOLLOWS", "after FOLLOWS, write")]
    [InlineData("a.t REGIONAL BY ROW FOLLOWS u", "after FOLLOWS, write")]
    [InlineData("a.t REGIONAL BY ROW FOLLOWS u ()", "after FOLLOWS, write")]
    [InlineData("a.t REGIONAL BY ROW FOLLOWS u (o p)", "after FOLLOWS, write")]
    [InlineData("a.t REGIONAL BY ROW FOLLOWS u (o, 1)", "after FOLLOWS, write")]
    [InlineData("a.t REGIONAL BY ROW FOLLOWS u (o) SURVIVE ZONE FAILURE", "after FOLLOWS, write")]
    [InlineData("public.prices GLOBAL\npublic.prices REGIONAL", "line 2: an earlier line")]
    public async Task Wrong_line_of_localities_is_named(string text, string expected) => Assert.Contains(
        expected,
        await _geo.FailAsync(ExitCodes.Usage, "move", Source, "shop", "--localities", _geo.File("l", text)),
        StringComparison.Ordinal);

    [Fact]
    public void Localities_are_read_as_editors_save_them() => Assert.Equal(
        ["public.\"My.Prices\" global", "public.users REGIONAL BY ROW AS home"],
        LocalityFile.Read(
            _geo.File("l", "\uFEFFpublic.users\tregional  by row as home -- it's\r\n\r\n public.\"My.Prices\" global")).Lines);

    [Fact]
    public void Followers_come_after_their_parents_and_name_their_schemas() => Assert.Equal(
        [
            "ALTER TABLE a.z SET LOCALITY REGIONAL BY ROW AS follows FOLLOWS b.\"T\" (t)",
            "ALTER TABLE a.lines SET LOCALITY REGIONAL BY ROW FOLLOWS a.z (t, \"No\")",
        ],
        LocalityFile.Parse(
            "l",
            [
                "a.lines regional by row follows z(t,\"No\") -- by its key", "a.z REGIONAL BY ROW AS follows FOLLOWS b.\"T\" (t)",
                "b.\"T\" REGIONAL BY ROW AS CASE WHEN follows IN (1) THEN 'a' ELSE 'b' END",
            ]).ListFollowers().Select(static line => SchemaStep.OfFollower(line).Statements[0]));

    [Fact]
    public void Localities_in_another_encoding_are_refused()
    {
        var path = _geo.File("l", "");
        File.WriteAllBytes(path, [.. "public.t REGIONAL IN \"z"u8, 0xFC, .. "rich\""u8]);
        Assert.Contains("UTF-8", Assert.Throws<CommandFailedException>(() => LocalityFile.Read(path)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Dump_is_split_into_objects_whose_keys_and_triggers_come_last()
    {
        var objects = SchemaDump.Parse("""
            \restrict abc
            SET statement_timeout = 0;
            -- Name: f(); Type: FUNCTION; Schema: public; Owner: -
            CREATE FUNCTION public.f() AS $$ SELECT 1;
            -- Name: no; Type: TABLE; Schema: public; Owner: -
            $$;
            SET default_tablespace = '';
            -- Name: add a b; Type: FK CONSTRAINT; Schema: public; Owner: -
            ALTER TABLE public.add ADD CONSTRAINT "a b" FOREIGN KEY (a) REFERENCES public.t(a);
            -- Name: CONSTRAINT "a b" ON add; Type: COMMENT; Schema: public; Owner: -
            COMMENT ON CONSTRAINT "a b" ON public.add IS ';';
            \unrestrict abc
            """);

        Assert.Equal(
            [
                "Tables: CREATE FUNCTION public.f() AS $$ SELECT 1;\n-- Name: no; Type: TABLE; Schema: public; Owner: -\n$$",
                "Switch: ALTER TABLE public.add ADD CONSTRAINT \"a b\" FOREIGN KEY (a) REFERENCES public.t(a) NOT VALID",
                "Validation: ALTER TABLE public.add VALIDATE CONSTRAINT \"a b\"",
                "Switch: COMMENT ON CONSTRAINT \"a b\" ON public.add IS ';'",
            ],
            SchemaStep.Plan(objects, static _ => null).SelectMany(static planned => planned.Steps)
                .Select(static step => $"{step.Stage}: {Assert.Single(step.Statements)}"));
    }
}
