using System.Text;

namespace OrleansGeo.Tests.Api.Files;

/// <summary>Every reader of files reads what every writer has written: unchanged, or it refuses. It is told only the format.</summary>
public sealed class FileExchangeTests(FileCluster cluster) : IClassFixture<FileCluster>
{
    private const string Csv = "FORMAT csv, HEADER";
    private const string Tsv = "FORMAT csv, HEADER, DELIMITER E'\\t'";

    private static readonly Writer[] s_writers =
    [
        new("export format=ndjson"), new("export format=json"), new("export format=csv", Csv), new("export format=tsv", Tsv),
        new("export format=csv&bom=true", Csv), new("export format=csv&bytes=base64", Csv), new("geo ndjson"), new("geo csv", Csv),
        new("copy", Csv, Escapes: "none"), new("copy", "FORMAT text, HEADER", Escapes: "backslash"), new("copy", "FORMAT binary"),
    ];

    public static TheoryData<string> Types => [.. HardValues.All.Select(static values => values.Type)];

    // Without arrays, COPY must read the export as CSV.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Table_with_all_types_arrives_unchanged(bool areArrays)
    {
        HardValues[] columns = [.. HardValues.All.Where(values => values.IsArray == areArrays)];
        var definition = $"id int PRIMARY KEY, {string.Join(", ", columns.Select(static (one, at) => $"c{at} {one.Type}"))}";
        var rows = Enumerable.Range(0, columns.Max(static one => one.Texts.Length) + 1)
            .Select(row => $"{row}, {string.Join(", ", columns.Select(one => one.LiteralAt(row)))}");
        var refused = await ExchangeAsync(await cluster.CreateAsync(definition), await cluster.CreateAsync(definition), rows);

        string[] expected =
        [
            "export format=csv&bom=true -> copy", "export format=csv&bytes=base64 -> copy", "copy FORMAT binary -> import",
            "copy FORMAT binary -> geo",
            .. areArrays ? ["export format=csv -> copy", "export format=tsv -> copy", "geo csv -> copy"] : Array.Empty<string>(),
        ];
        Assert.True(expected.Order().SequenceEqual(refused.Keys.Order()), string.Join('\n', refused));
    }

    // In a short and narrow file, few other values show what a doubtful one means.
    [Theory]
    [Long]
    [MemberData(nameof(Types))]
    public async Task Few_values_of_a_type_arrive_unchanged_or_are_refused(string type)
    {
        var values = HardValues.All.First(one => one.Type == type);
        string[] definitions = [$"id int PRIMARY KEY, c0 {type} DEFAULT {values.LiteralAt(0)}", $"c0 {type} PRIMARY KEY"];
        foreach (var (at, definition) in definitions.Take(values.CanBeKey ? 2 : 1).Index())
        {
            var (source, target) = (await cluster.CreateAsync(definition), await cluster.CreateAsync(definition));
            foreach (var seed in TestSeeds.Take(values.Texts.Length / 4 + 1))
            {
                var prng = new Prng(seed);
                var rows = Enumerable.Range(0, 1 + prng.Below(3)).Select(row => at == 0
                    ? $"{row}, {values.LiteralAt(prng.Below(values.Texts.Length + 1))}"
                    : values.LiteralAt(prng.Below(values.Texts.Length)));
                var refused = await ExchangeAsync(source, target, rows);
                Assert.DoesNotContain("export format=csv -> import", refused.Keys);

                // Base64 such as deadbeef is ambiguous.
                Assert.True(type == "bytea" || !refused.ContainsKey("export format=ndjson -> import"));
            }
        }
    }

    [Fact]
    public async Task JSON_null_does_not_become_the_default()
    {
        const string Columns = "id int PRIMARY KEY, doc jsonb NOT NULL DEFAULT '{}'";
        await ExchangeAsync(await cluster.CreateAsync(Columns), await cluster.CreateAsync(Columns), ["1, 'null'"]);
    }

    [Fact]
    public async Task Line_with_only_the_end_marker_of_COPY_is_a_row()
    {
        const string Columns = "v text PRIMARY KEY";
        await ExchangeAsync(await cluster.CreateAsync(Columns), await cluster.CreateAsync(Columns), ["''", @"'\.'"]);
    }

    [Fact]
    public async Task Exports_of_earlier_versions_keep_their_meaning()
    {
        var table = await cluster.CreateAsync("id int PRIMARY KEY, x bytea, j jsonb, a int[]");
        Assert.Null(await cluster.ImportAsync(table, "", "id,x,j,a\n1,AP8Q,,\"[1,null]\"\n"u8.ToArray()));
        Assert.Null(await cluster.ImportAsync(table, "", """{"id":2,"x":"AP8Q","j":null,"a":[]}"""u8.ToArray()));
        Assert.Equal(["1\t\\\\x00ff10\t\\N\t{1,NULL}", "2\t\\\\x00ff10\t\\N\t{}"], await cluster.QueryAsync($"TABLE {table}"));
    }

    [Fact]
    public async Task Only_declared_bytes_and_rows_with_JSON_null_have_new_forms()
    {
        const string Spec = """
            {"name":"plain","primaryKey":["id"],"columns":[{"name":"id","type":"int64"},{"name":"x","type":"bytes"},
             {"name":"y","type":"bytes","sqlType":"bytea"},{"name":"j","type":"json"}]}
            """;
        (await cluster.Api.SendAsync("POST", "/v1/databases/d/tables", Spec)).Is(201);
        await cluster.RunAsync(@"INSERT INTO plain VALUES (1, '\x75e69d6de79f', '\x00', NULL), (2, NULL, NULL, 'null')");
        var path = FileCluster.PathOf("plain");
        Assert.Equal("id,x,y,j\n1,deadbeef,\\x00,\n2,,,null\n", await cluster.Api.ExportAsync(path));
        Assert.Equal(
            """
            {"id":1,"x":"deadbeef","y":"AA==","j":null}
            {"id":2,"x":null,"y":null,"j":null,"$jsonTexts":{"j":"null"}}

            """,
            await cluster.Api.ExportAsync(path, "format=ndjson"));

        // The declared column does not make the base64 of the other one hexadecimal.
        (await cluster.Api.ImportAsync(path, await cluster.Api.ExportAsync(path))).IsProblem(422, "ambiguous-file", "body");
    }

    [Theory]
    [InlineData("""{"j":"1"}""")]
    [InlineData("""{"id":"1"}""")]
    [InlineData("""{"j":null}""")]
    [InlineData("[]")]
    public async Task Batch_refuses_a_text_that_is_not_that_of_a_JSON_value(string texts)
    {
        var path = FileCluster.PathOf(await cluster.CreateAsync("id int PRIMARY KEY, j jsonb"));
        var body = $$"""{"writes":[{"op":"put","row":{"id":1,"j":null},"jsonTexts":{{texts}} }]}""";
        (await cluster.Api.SendAsync("POST", $"{path}/rows:batch", body)).IsProblem(422, "wrong-type", "writes[0].jsonTexts");
    }

    // Returns the reason for each pair of a writer and a reader that has refused.
    private async Task<Dictionary<string, string>> ExchangeAsync(string source, string target, IEnumerable<string> rows)
    {
        var values = string.Join(", ", rows.Select(static row => $"({row})"));
        await cluster.RunAsync($"DELETE FROM {source}; INSERT INTO {source} VALUES {values} ON CONFLICT DO NOTHING");
        var (expected, refused) = (await cluster.QueryAsync($"SELECT * FROM {source} ORDER BY 1"), new Dictionary<string, string>());
        foreach (var writer in s_writers)
        {
            var file = await WriteAsync(writer, source);
            foreach (var reader in (string[])(writer.CopyOptions is null ? ["import", "geo"] : ["import", "geo", "copy"]))
            {
                await cluster.RunAsync($"DELETE FROM {target}");
                var refusal = await ReadAsync(reader, writer, target, file);
                var read = await cluster.QueryAsync($"SELECT * FROM {target} ORDER BY 1");
                var pair = $"{writer} -> {reader}";
                Assert.True(
                    refusal is null ? expected.SequenceEqual(read) : !read.Except(expected).Any(),
                    $"{pair} has lost\n{string.Join('\n', expected.Except(read))}\nand added\n{string.Join('\n', read.Except(expected))}");
                if (refusal is not null)
                {
                    refused[pair] = refusal;
                }
            }
        }

        return refused;
    }

    private async Task<byte[]> WriteAsync(Writer writer, string table) => writer.Command.Split(' ') switch
    {
        ["export", var query] => (await cluster.Api.SendAsync("GET", $"{FileCluster.PathOf(table)}/rows:export?{query}")).Is(200).Body,
        ["geo", var format] => Encoding.UTF8.GetBytes(await cluster.Geo.OkAsync("export", $"d.{table}", "--format", format)),
        _ => await cluster.RunAsync($"COPY {table} TO STDOUT ({writer.CopyOptions})"),
    };

    private Task<string?> ReadAsync(string reader, Writer writer, string table, byte[] file) => reader switch
    {
        "import" => cluster.ImportAsync(table, writer.Escapes is null ? "" : $"escapes={writer.Escapes}", file),
        "geo" => cluster.GeoImportAsync(table, writer.Escapes is null ? [] : ["--escapes", writer.Escapes], file),
        _ => cluster.CopyInAsync(table, writer.CopyOptions!, file),
    };

    /// <summary>A way to write a file, with the options of COPY and of an import that name its format. COPY has none for JSON.</summary>
    private sealed record Writer(string Command, string? CopyOptions = null, string? Escapes = null)
    {
        public override string ToString() => Command == "copy" ? $"copy {CopyOptions}" : Command;
    }
}
