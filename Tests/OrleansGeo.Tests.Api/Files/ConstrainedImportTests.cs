using System.Text;

namespace OrleansGeo.Tests.Api.Files;

/// <summary>Imports into tables with sequences, with keys of declared types, and with references to their own rows.</summary>
public sealed class ConstrainedImportTests(FileCluster cluster) : IClassFixture<FileCluster>
{
    private const string Tree = "id int PRIMARY KEY, up int REFERENCES SELF";

    [Theory]
    [InlineData(false, "", "7,3", 8)]
    [InlineData(true, "", "7,3", 8)]
    [InlineData(false, "(START 100)", "7", 100)]
    [InlineData(false, "(INCREMENT 10)", "21,-50", 31)]
    [InlineData(true, "(INCREMENT -2 START -1)", "-6,50", -7)]
    [InlineData(false, "", "5,40000", 6)]
    public async Task Identity_continues_after_the_imported_numbers(bool isGeo, string options, string numbers, int next)
    {
        var table = await cluster.CreateAsync($"id text PRIMARY KEY, n smallint GENERATED ALWAYS AS IDENTITY {options}");
        await ImportAsync(isGeo, table, "id,n\n" + string.Concat(numbers.Split(',').Select(static n => $"a{n},{n}\n")));
        Assert.Equal([$"{next}"], await cluster.QueryAsync($"INSERT INTO {table} (id) VALUES ('new') RETURNING n"));
    }

    [Theory]
    [InlineData(false, "INCREMENT 2", "7,3", 9)]
    [InlineData(true, "INCREMENT 2", "7,3", 9)]
    [InlineData(true, "INCREMENT -1 MINVALUE -99", "-6,50", -7)]
    [InlineData(false, "OWNED BY NONE", "7", 1)]
    [InlineData(true, "OWNED BY NONE", "7", 1)]
    public async Task Altered_serial_continues_after_the_imported_numbers_if_its_column_owns_it(
        bool isGeo, string change, string numbers, int next)
    {
        var table = await cluster.CreateAsync("id text PRIMARY KEY, n serial");
        await cluster.RunAsync($"ALTER SEQUENCE {table}_n_seq {change}");
        await ImportAsync(isGeo, table, "id,n\n" + string.Concat(numbers.Split(',').Select(static n => $"a{n},{n}\n")));
        Assert.Equal([$"{next}"], await cluster.QueryAsync($"INSERT INTO {table} (id) VALUES ('new') RETURNING n"));
    }

    [Fact]
    public async Task Import_notes_a_moved_sequence_and_never_moves_one_back()
    {
        var table = await cluster.CreateAsync("id serial PRIMARY KEY, v text");
        var path = FileCluster.PathOf(table);
        Assert.Empty(await NotesAsync(path, "id,v\n50,a\n", "dryRun=true"));
        var notes = await NotesAsync(path, "id,v\n,a\n1,b\n9,c\n", "mode=insert");
        Assert.Contains("continues after 9,", Assert.Single(notes), StringComparison.Ordinal);
        Assert.Empty(await NotesAsync(path, "id,v\n3,d\n"));
        await cluster.RunAsync($"INSERT INTO {table} DEFAULT VALUES");
        Assert.Equal(["1", "3", "9", "10", "11"], await cluster.QueryAsync($"SELECT id FROM {table} ORDER BY id"));
        (await cluster.Api.SendAsync("POST", $"{path}/columns/v/sequence:advance", """{"past":1}"""))
            .IsProblem(422, "bad-sequence", "column");
        (await cluster.Api.SendAsync("POST", $"{path}/columns/id/sequence:advance", """{"past":3000000000}""")).Is(422);
    }

    [Fact]
    public async Task Keys_are_stored_and_compared_in_the_form_of_their_types()
    {
        var table = await cluster.CreateAsync(
            "t time, c char(4), at timestamptz, n numeric(4,1), r real, v text, PRIMARY KEY (t, c, at, n, r)");
        const string Text = "t,c,at,n,r,v\n8:30,AB  ,2024-01-31T10:00:00.1234567Z,1.25,4.100000001,first\n"
            + "08:30:00,AB,2024-01-31T10:00:00.123457Z,1.3,4.1,last\n";
        var report = await cluster.Api.ImportAsync(FileCluster.PathOf(table), Text);
        Assert.Equal(((2, 2, 1, 0), 1), (report.Counts(), report.Json.GetProperty("repeated").GetInt32()));
        Assert.Equal(["08:30:00\tAB  \t2024-01-31 10:00:00.123457+00\t1.3\t4.1\tlast"], await cluster.QueryAsync($"TABLE {table}"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Parent_may_be_in_a_later_batch(bool isGeo)
    {
        var table = await cluster.CreateAsync(Tree);
        await ImportUnchangedAsync(isGeo, table, [.. Enumerable.Range(1, 1_010).Select(static id => $"{id},{Math.Min(id + 1, 1_010)}")]);

        // Each row of the chain is the parent of the next one, and still shares a transaction with it.
        var rows = (await cluster.Api.SendAsync("GET", $"{FileCluster.PathOf(table)}/rows?limit=2000")).Is(200).Json.GetProperty("rows");
        Assert.InRange(rows.EnumerateArray().DistinctBy(static row => row.GetProperty("version").GetString()).Count(), 1, 6);
    }

    [Theory]
    [InlineData(false, Tree, "put")]
    [InlineData(true, Tree, "insert")]
    [InlineData(false, "id int PRIMARY KEY, up int NOT NULL REFERENCES SELF", "insert")]
    public async Task Cycle_may_be_longer_than_a_transaction(bool isGeo, string columns, string mode) => await ImportUnchangedAsync(
        isGeo, await cluster.CreateAsync(columns), [.. Enumerable.Range(0, 210).Select(static id => $"{id},{(id + 1) % 210}")], mode);

    [Fact]
    public async Task Short_cycle_is_written_at_once_if_no_reference_can_wait() => await ImportUnchangedAsync(
        isGeo: false, await cluster.CreateAsync("id int PRIMARY KEY, up int NOT NULL REFERENCES SELF CHECK (up <> id)"), ["1,2", "2,1"]);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Row_of_a_cycle_that_is_refused_is_not_completed(bool isGeo)
    {
        var table = await cluster.CreateAsync(Tree);
        await cluster.RunAsync($"INSERT INTO {table} VALUES (2, NULL)");
        Assert.NotNull(await ImportAsync(isGeo, table, "id,up\n1,2\n2,1\n", "insert"));
        Assert.Equal(["1\t2", "2\t\\N"], await cluster.QueryAsync($"TABLE {table}"));
    }

    [Fact]
    public async Task Row_whose_reference_cannot_be_completed_is_reported()
    {
        var table = await cluster.CreateAsync($"{Tree}, CHECK (id <> 1)");
        var report = await cluster.Api.ImportAsync(FileCluster.PathOf(table), "id,up\n1,2\n2,1\n3,99\n");
        Assert.Equal((3, 0, 1, 3), report.Counts());
        Assert.Contains("the row is written, but without a reference", report.Text, StringComparison.Ordinal);
    }

    private async Task<string[]> NotesAsync(string path, string text, string query = "") =>
    [
        .. (await cluster.Api.ImportAsync(path, text, query)).Is(200).Json.GetProperty("notes").EnumerateArray()
            .Select(static note => note.GetString()!),
    ];

    private async Task ImportUnchangedAsync(bool isGeo, string table, string[] rows, string mode = "put")
    {
        Assert.Null(await ImportAsync(isGeo, table, $"id,up\n{string.Join('\n', rows)}\n", mode));
        Assert.Equal(rows, await cluster.QueryAsync($"SELECT id || ',' || up FROM {table} ORDER BY id"));
    }

    private Task<string?> ImportAsync(bool isGeo, string table, string text, string mode = "put") => isGeo
        ? cluster.GeoImportAsync(table, ["--mode", mode], Encoding.UTF8.GetBytes(text))
        : cluster.ImportAsync(table, $"mode={mode}", Encoding.UTF8.GetBytes(text));
}
