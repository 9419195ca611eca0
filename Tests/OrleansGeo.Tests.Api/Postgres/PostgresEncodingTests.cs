using System.Buffers;
using System.Text;
using Npgsql;
using OrleansGeo.Primitives;

namespace OrleansGeo.Tests.Api.Postgres;

/// <summary>Compares the encodings of clients with those of PostgreSQL.</summary>
[Long]
public sealed class PostgresEncodingTests(ShopCluster shop, ReferenceServer server)
    : IClassFixture<ShopCluster>, IClassFixture<ReferenceServer>
{
    private const string Conversions = """
        CREATE FUNCTION converted(input bytea, source name, target name) RETURNS text LANGUAGE plpgsql AS $$
        BEGIN RETURN encode(convert(input, source, target), 'hex'); EXCEPTION WHEN OTHERS THEN RETURN SQLSTATE || SQLERRM; END $$
        """;

    private const string Values = """
        SELECT chr(8364) AS "é", 'é'::char(2), 'é'::name, 'é'::varchar, '["é"]'::json, '["é"]'::jsonb, ARRAY['é', NULL], '{}'::text[],
            ROW('é'::text, 200, ARRAY[ROW('é'::text)]), '\xe9'::bytea, 233, NULL::text
        """;

    public static TheoryData<string> Names =>
    [
        .. Enumerable.Range(1, 10).Select(static number => $"LATIN{number}"),
        .. Enumerable.Range(1250, 9).Select(static number => $"WIN{number}"),
        "ISO_8859_5", "ISO_8859_6", "KOI8R", "WIN866", "WIN874", "GBK", "UHC",
    ];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Each_code_and_each_character_is_converted_alike(string name)
    {
        await using var database = await ReferenceDatabase.CreateAsync(server.Connect(), Conversions);
        await using var source = NpgsqlDataSource.Create(database.ConnectionString);
        var (encoding, hasPairs) = (ClientEncoding.Find(name)!, name is "GBK" or "UHC");
        List<byte[]> codes =
        [
            .. Enumerable.Range(0, 256).Select(static code => new[] { (byte)code }),
            .. Enumerable.Range(0x8000, hasPairs ? 0x8000 : 0).Select(static code => new[] { (byte)(code >> 8), (byte)code }),
        ];
        var characters = Enumerable.Range(1, hasPairs ? 0x10010 : 0x2600).Where(Rune.IsValid)
            .Select(static one => Encoding.UTF8.GetBytes(char.ConvertFromUtf32(one))).ToList();

        await CompareAsync(codes, name, "UTF8", bytes => Encoding.UTF8.GetBytes(encoding.Decode(bytes)));
        await CompareAsync(characters, "UTF8", name, bytes =>
        {
            var output = new ArrayBufferWriter<byte>();
            encoding.Encode(Encoding.UTF8.GetString(bytes), output, replaces: false);
            return output.WrittenSpan.ToArray();
        });

        async Task CompareAsync(List<byte[]> inputs, string from, string to, Func<byte[], byte[]> convert)
        {
            await using var command = source.CreateCommand($"SELECT ARRAY(SELECT converted(one, '{from}', '{to}') FROM unnest($1) one)");
            command.Parameters.Add(new() { Value = inputs });
            var expected = (string[])(await command.ExecuteScalarAsync(TestContext.Current.CancellationToken))!;
            Assert.Equal(expected, inputs.Select(input => Show(() => convert(input))));
        }
    }

    [Fact]
    public async Task Queries_parameters_and_results_are_converted()
    {
        await using var both = await OpenAsync("Windows-1252");
        Assert.Equal("WIN1252", both.Own.Settings["client_encoding"]);
        await QueryAsync(both, Values, "SET application.word = 'é'; SHOW application.word", "SELECT chr(1078)", "SELECT '\u0081'");
        await QueryAsync(both, "PREPARE p (text, text[]) AS SELECT length($1), $2; EXECUTE p (chr(1078), ARRAY['é'])");
        await QueryAsync(both, $"BEGIN; DECLARE c BINARY CURSOR FOR {Values}; FETCH c; COMMIT");
        await both.SendAsync(static client => client.Message('P', "", Bytes(Values), (short)0)
            .Message('B', "", "", (short)0, (short)0, (short)1, (short)1).Describe('P').Execute().Sync());

        var array = RawClient.Encode(1, 1, 25, 2, 1, 1, '\u00E9', -1);
        await both.SendAsync(client => client.Parse("SELECT ascii($1), $2::text[], $3::jsonb, $4::bytea")
            .Bind("", "", new byte[] { 0x80 }, array, Encoding.Latin1.GetBytes("\u0001\"é\""), new byte[] { 0x81 }).Execute().Sync());
        await both.SendAsync(static client => client.Parse("SELECT ascii($1)")
            .Message('B', "", "", (short)0, (short)1, 1, '\u0080', (short)0).Execute().Sync());

        await QueryAsync(both, "SELECT 'é'::int");
        Assert.Equal(both.Reference.Error['M'], both.Own.Error['M']);
    }

    [Fact]
    public async Task A_result_that_cannot_be_converted_commits_nothing()
    {
        await using var both = await OpenAsync("LATIN1");
        await QueryAsync(both, "CREATE TABLE lost (v text)");
        var answer = await both.Own.Query("INSERT INTO lost VALUES (chr(8364)) RETURNING v").ReadAsync();

        Assert.Equal("ERROR 22P05, ready I", answer);
        await QueryAsync(both, "TABLE lost");
    }

    [Fact]
    public async Task A_change_holds_from_the_next_statement_and_ends_with_a_rollback()
    {
        await using var both = await OpenAsync("LATIN1");
        await QueryAsync(
            both, "SELECT 'é' AS é; SET client_encoding = 'utf-8'; SELECT 'é' AS é", "BEGIN; SET NAMES 'KOI8R'", "SELECT ascii('é')",
            "ROLLBACK", "SHOW client_encoding", "RESET client_encoding", "SELECT ascii('é')", "SET client_encoding = morse");
        await both.SendAsync(static client =>
            client.Run("SET client_encoding TO WIN1251").Message('P', "", Bytes("SELECT ascii('é')"), (short)0).Bind().Execute().Sync());
    }

    [Theory]
    [InlineData("SET client_encoding = UTF8", "EXECUTE p; RESET ALL; EXECUTE p")]
    [InlineData("BEGIN; SET client_encoding = UTF8", "EXECUTE p; ROLLBACK")]
    [InlineData("BEGIN; SET LOCAL client_encoding = UTF8", "EXECUTE p; COMMIT")]
    [InlineData("", "SET LOCAL client_encoding = UTF8; EXECUTE p")]
    [InlineData("", "SET client_encoding = UTF8; EXECUTE p; TABLE missing")]
    [InlineData("", "EXECUTE p; SELECT set_config('client_encoding', 'UTF8', false); EXECUTE p")]
    [InlineData("BEGIN; DECLARE c CURSOR FOR SELECT 1 AS é", "FETCH c; SET client_encoding = UTF8; FETCH c; ROLLBACK")]
    public async Task The_names_of_columns_have_the_encoding_of_their_statement(string before, string text)
    {
        await using var both = await OpenAsync("LATIN1");
        await QueryAsync(both, "PREPARE p AS SELECT 1 AS é");

        await both.SendAsync(client => client.Message('Q', Bytes(before)));
        await both.QueryAsync(text);
    }

    [Theory]
    [InlineData("", "/* first */ SET client_encoding = WIN1251")]
    [InlineData("", "/* a /* b */ SELECT */ SET NAMES 'WIN1251'")]
    [InlineData("", "SELECT SET_CONFIG($1, $2, false)", "client_encoding", "WIN1251")]
    [InlineData("PREPARE p AS SELECT set_config('client_encoding', 'WIN1251', false)", "EXECUTE p")]
    [InlineData("BEGIN; SET LOCAL client_encoding = WIN1251", "COMMIT")]
    [InlineData("BEGIN; SET client_encoding = WIN1251", "ROLLBACK")]
    [InlineData("BEGIN; SAVEPOINT s; SET client_encoding = UTF8", "ROLLBACK TO s")]
    [InlineData("SET client_encoding = WIN1251", "RESET ALL")]
    [InlineData("SET client_encoding = UTF8", "DISCARD ALL")]
    public async Task A_pipeline_reads_each_text_in_the_encoding_of_its_time(string before, string change, params string[] values)
    {
        Func<RawClient, RawClient>[] uses =
        [
            static client => client.Message('P', "", Bytes("SELECT ascii('é')"), (short)0).Bind().Execute().Sync(),
            static client => client.Parse("SELECT ascii($1)").Message('B', "", "", (short)0, (short)1, 1, 'é', (short)0).Execute().Sync(),
            static client => client.Message('Q', Bytes("SELECT ascii('é')")),
        ];
        await using var both = await OpenAsync("LATIN1");
        foreach (var use in uses)
        {
            await both.QueryAsync("DISCARD ALL", before);
            await both.SendAsync(client => use(client.Run(change, values)));
            await both.QueryAsync(change == "ROLLBACK TO s" ? "ROLLBACK" : "");
        }
    }

    [Fact]
    public async Task A_change_closes_a_portal_whose_binary_text_is_not_read_yet()
    {
        await using var both = await OpenAsync("LATIN1");
        both.Own.Run("BEGIN").Parse("SELECT ascii($1)").Bind("", "p", new byte[] { 0xE9 }).Run("SET NAMES 'WIN1251'").Execute("p").Sync();

        Assert.EndsWith("SET, ERROR 34000, ready E", await both.Own.ReadAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Texts_beyond_ASCII_do_not_divide_a_pipeline_of_queries()
    {
        await using var host = await PostgresHost.StartAsync(shop);
        await using var client = await host.ConnectAsync();

        await client.Run("BEGIN").Run("-- tag\nSELECT 'é' AS names").Run("/* tag */ SELECT $1", "é").Run("SELECT 'é'").Sync().ReadAsync();

        Assert.Single(host.Requests);
    }

    [Theory]
    [InlineData("LATIN1", "", "é\t\\303\\251\n")]
    [InlineData("LATIN1", "(FORMAT csv, HEADER, ENCODING 'win1251')", "a,b\n\"é,\",ÿ\n")]
    [InlineData("UTF8", "(ENCODING 'latin-2')", "±\tb\n")]
    [InlineData("WIN1252", "", "a\tb\n\u0081\tb\n")]
    [InlineData("GBK", "(DELIMITER '|')", "\u0081\\|\u0081|\n")]
    [InlineData("LATIN1", "(FORMAT binary, ENCODING 'KOI8R')", "PGCOPY\nÿ\r\n\0\0\0\0\0\0\0\0\0\0\u0002\0\0\0\u0001éÿÿÿÿÿÿ")]
    public async Task COPY_converts_in_both_directions(string encoding, string options, string data)
    {
        var table = $"copied_{Guid.NewGuid():N}";
        await using var both = await OpenAsync(encoding);
        await both.QueryAsync($"CREATE TABLE {table} (a text, b text)", $"COPY {table} FROM STDIN {options}");
        await both.SendAsync(client => client.Message('d', Encoding.Latin1.GetBytes(data)).Message('c'));
        await both.QueryAsync($"COPY {table} TO STDOUT {options}", $"SELECT ascii(a), ascii(b) FROM {table}");
    }

    private static string Show(Func<byte[]> convert)
    {
        try
        {
            return Convert.ToHexStringLower(convert());
        }
        catch (ClientEncodingException mistake)
        {
            return mistake.State + mistake.Message;
        }
    }

    // Each character stands for one byte.
    private static byte[] Bytes(string text) => [.. Encoding.Latin1.GetBytes(text), 0];

    // PostgreSQL sends the columns before it finds a mistake in a row.
    private static async Task QueryAsync(ComparedConnections both, params string[] texts)
    {
        foreach (var text in texts)
        {
            var expected = await both.Reference.Message('Q', Bytes(text)).ReadAsync();
            var error = expected.IndexOf("ERROR", StringComparison.Ordinal);
            Assert.Equal(expected[Math.Max(0, error)..], await both.Own.Message('Q', Bytes(text)).ReadAsync());
        }
    }

    private async Task<ComparedConnections> OpenAsync(string encoding)
    {
        var both = await ComparedConnections.OpenAsync(shop, server, "client_encoding", encoding);
        both.Own.ShowsBytes = both.Reference.ShowsBytes = true;
        return both;
    }
}
