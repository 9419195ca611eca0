using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using OrleansGeo.Cli;

namespace OrleansGeo.Tests.Api.Cli;

/// <summary>Import and export of rows on a running cluster.</summary>
public sealed partial class ImportTests(VirtualNodes nodes) : IClassFixture<VirtualNodes>, IDisposable
{
    private readonly Geo _geo = new(nodes.Url.AbsoluteUri);

    public void Dispose() => _geo.Dispose();

    [Theory]
    [InlineData("json")]
    [InlineData("csv")]
    [InlineData("tsv")]
    [InlineData("json-array")]
    public async Task Exported_rows_are_the_same_after_an_import(string format)
    {
        string[] columns = ["id:string", "text:string", "n:int64", "d:decimal", "f:float64", "b:bool", "t:timestamp", "x:bytes", "j:json"];
        await CreateAsync($"trip-{format}", ["a", .. columns], ["b", .. columns]);
        var (a, b) = ($"trip-{format}.a", $"trip-{format}.b");
        const string Text = """{"id":"1","text":"two\r\nlines, \"quoted\" é","n":""";
        const string Numbers = """9223372036854775807,"d":"1.50","f":0.1,"b":true,""";
        const string Rest = """
            "t":"2024-02-29T12:00:00.123456789Z","x":"AP8=","j":{"a":[1,"x"]}}
            {"id":"2","text":"","j":"text"}
            {"id":"","text":" spaces "}
            """;
        var file = _geo.File("rows.jsonl", Text + Numbers + Rest);
        await _geo.OkAsync("import", a, file);
        var exported = await _geo.OkAsync("export", a, "--format", format);
        await _geo.OkAsync("import", b, _geo.File("exported", exported));
        Assert.Equal(await _geo.OkAsync("export", a), await _geo.OkAsync("export", b));
        Assert.Contains(Numbers, await _geo.OkAsync("export", b), StringComparison.Ordinal);
        Assert.Equal(3, (await _geo.OkAsync("export", b)).Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
    }

    [Fact]
    public async Task Csv_of_a_spreadsheet_is_read_as_it_looks()
    {
        await CreateAsync("sheets", ["t", "id:string", "note:string", "paid:bool"]);
        var text = "id;note;paid\r\nada;\"two\r\nlines; \"\"quoted\"\"\";TRUE\r\n\r\nbob;;FALSE\r\n";
        await _geo.OkAsync("import", "sheets.t", _geo.File("excel.csv", [.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(text)]));
        const string Expected = """
            {"id":"ada","note":"two\r\nlines; \"quoted\"","paid":true}
            {"id":"bob","note":null,"paid":false}

            """;
        Assert.Equal(Expected, (await _geo.OkAsync("export", "sheets.t")).Replace("\\u0022", "\\\"", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Interrupted_import_that_is_repeated_counts_every_line_once()
    {
        await CreateAsync("counts", ["t", "id:int64", "n:int64=0"]);

        // Four batches are sent at once. With fewer than six, all might be written before the interruption.
        var ids = Enumerable.Range(1, 6_500).ToArray();
        await _geo.OkAsync("import", "counts.t", _geo.File("rows.csv", "id,n\n" + string.Concat(ids.Select(static id => $"{id},0\n"))));
        var more = _geo.File("more.csv", "id,n\n" + string.Concat(ids.Select(static id => $"{id},1\n")));
        string[] import = ["import", "counts.t", more, "--mode", "increment"];
        using (var stop = new CancellationTokenSource())
        {
            var outcome = await _geo.RunAsync(import, onText: text => StopAt(text, "1,000 rows", stop), interrupt: stop);
            Assert.Equal(ExitCodes.Interrupted, outcome.Code);
            Assert.Contains("Run the same command again", outcome.Errors, StringComparison.Ordinal);
        }

        var repeated = await _geo.RunAsync(import);
        Assert.True(repeated.Code == 0, repeated.ToString());
        var counts = Regex.Match(repeated.Errors, "^([0-9,]+) rows were written[.]\n([0-9,]+) rows were written by an earlier import");
        var (written, earlier) = (Number(counts.Groups[1]), Number(counts.Groups[2]));
        Assert.True(earlier >= 1_000 && written + earlier == ids.Length, repeated.Errors);
        Assert.Equal(string.Concat(ids.Select(static id => $"{id},1\n")), await ExportAsync());
        await _geo.OkAsync([.. import, "--run", "2"]);
        Assert.Equal(string.Concat(ids.Select(static id => $"{id},2\n")), await ExportAsync());

        async Task<string> ExportAsync() => (await _geo.OkAsync("export", "counts.t", "--format", "csv"))["id,n\n".Length..];
    }

    [Fact]
    public async Task Rows_are_written_as_a_run_and_only_once()
    {
        await CreateAsync("runs", ["t", "id:int64"]);
        string[] import = ["import", "runs.t", _geo.File("rows.csv", "id\n3\n1\n2\n"), "--mode", "insert"];
        await _geo.OkAsync(import);
        var rows = JsonElement.Parse(await _geo.OkAsync("scan", "runs.t", "-o", "json")).GetProperty("rows").EnumerateArray();
        Assert.Single(rows.Select(static row => row.GetProperty("version").GetString()).Distinct());
        Assert.Contains("3 rows were written by an earlier import", (await _geo.RunAsync(import)).Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Wrong_line_is_named_and_nothing_is_written()
    {
        await CreateAsync("wrong", ["t", "id:string", "n:int64"]);
        var errors = await _geo.FailAsync(ExitCodes.Usage, "import", "wrong.t", _geo.File("rows.csv", "id,n\na,1\n\nb,many\nc,2,3\n,4\n"));
        Assert.Matches("nothing was written(.|\n)*line 4: n: (.|\n)*line 5: (.|\n)*line 6: ", errors);
        Assert.Empty(await _geo.OkAsync("export", "wrong.t"));
        await _geo.OkAsync("import", "wrong.t", Path.Combine(_geo.Folder, "rows.csv"), "--lines", "1-2");
        Assert.Equal("id,n\na,1\n", await _geo.OkAsync("export", "wrong.t", "--format", "csv"));
    }

    [Fact]
    public async Task Refused_rows_are_named_and_can_be_imported_alone()
    {
        await CreateAsync("refused", ["t", "id:string", "code:string"]);
        await _geo.OkAsync("table", "add-index", "refused.t", "byCode", "code", "--unique", "--wait");
        var outcome = await _geo.RunAsync(["import", "refused.t", _geo.File("rows.csv", "id,code\na,1\nb,1\nc,2\n")]);
        Assert.Equal(ExitCodes.Failed, outcome.Code);
        Assert.Matches("line 3: .*byCode(.|\n)*2 rows were written(.|\n)*--lines 3", outcome.Errors);
        await _geo.OkAsync("import", "refused.t", _geo.File("rows.csv", "id,code\na,1\nb,3\nc,2\n"), "--lines", "3");
        Assert.Equal("id,code\na,1\nb,3\nc,2\n", await _geo.OkAsync("export", "refused.t", "--format", "csv"));
    }

    [Fact]
    public async Task Standard_input_is_imported()
    {
        await CreateAsync("piped", ["t", "id:string"]);
        var outcome = await _geo.RunAsync(["import", "piped.t", "-"], """{"id":"a"}""");
        Assert.True(outcome.Code == 0, outcome.ToString());
        Assert.Equal("{\"id\":\"a\"}\n", await _geo.OkAsync("export", "piped.t"));
    }

    [Fact]
    public async Task Former_names_of_a_column_and_a_table_stay_usable()
    {
        await CreateAsync("renamed", ["t", "id:string", "qty:int64"]);
        await _geo.OkAsync("table", "change-column", "renamed.t", "qty", "--name", "amount");
        await _geo.OkAsync("table", "rename", "renamed.t", "u");
        await _geo.OkAsync("import", "renamed.t", _geo.File("old.csv", "id,qty\na,1\n"), "--create");
        await _geo.OkAsync("import", "renamed.u", _geo.File("scan.jsonl", """{"id":"b","amount":2,"qty":2}"""));
        using var content = new StringContent("""{"id":"c","amount":3,"qty":3}""");
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = nodes.Url };
        using var reply = await client.PostAsync("/v1/databases/renamed/tables/u/rows:import", content, Cancellation);
        await _geo.OkAsync("row", "put", "renamed.u", "d", "qty=4");
        Assert.Equal("id,amount\na,1\nb,2\nc,3\nd,4\n", await _geo.OkAsync("export", "renamed.u", "--format", "csv"));
    }

    private static int Number(Group text) => int.Parse(text.Value, NumberStyles.AllowThousands, CultureInfo.InvariantCulture);

    private static void StopAt(string text, string words, CancellationTokenSource stop)
    {
        if (text.Contains(words, StringComparison.Ordinal))
        {
            stop.Cancel();
        }
    }

    private async Task CreateAsync(string database, params string[][] tables)
    {
        await _geo.OkAsync("db", "create", database, "us-east1");
        foreach (var table in tables)
        {
            await _geo.OkAsync(["table", "create", $"{database}.{table[0]}", .. table[1..]]);
        }
    }
}
