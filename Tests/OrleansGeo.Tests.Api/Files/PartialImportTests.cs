using System.Text;
using System.Text.Json;

namespace OrleansGeo.Tests.Api.Files;

/// <summary>Imports of files that lack some columns of their table, over REST and with the command line.</summary>
public sealed class PartialImportTests(FileCluster cluster) : IClassFixture<FileCluster>
{
    private const string People = "id int PRIMARY KEY, city text, name text DEFAULT 'nobody', level int NOT NULL DEFAULT 1";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Import_keeps_the_columns_that_its_file_lacks(bool isGeo)
    {
        var table = await CreatePeopleAsync();
        Assert.Null(await ImportAsync(isGeo, table, "id;city\n1;Rome\n2;\n3;Bern\n"));
        Assert.Equal(["1,Rome,Ada,5", "2,Bob,6", "3,Bern,nobody,1"], await RowsAsync(table));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Mode_put_replaces_whole_rows(bool isGeo)
    {
        var table = await CreatePeopleAsync();
        Assert.Null(await ImportAsync(isGeo, table, "id;city\n1;Rome\n", "put"));
        Assert.Equal(["1,Rome,nobody,1", "2,Oslo,Bob,6"], await RowsAsync(table));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_json_line_sets_its_own_members_in_the_order_of_the_file(bool isGeo)
    {
        var table = await CreatePeopleAsync();
        const string Lines = """
            {"id":1,"city":"Rome"}
            {"id":2,"name":null}
            {"id":3,"name":"Cy","city":"Bern"}
            {"id":3,"level":9}
            {"id":3,"city":"Graz"}
            """;
        Assert.Null(await ImportAsync(isGeo, table, Lines));
        Assert.Equal(["1,Rome,Ada,5", "2,Oslo,6", "3,Graz,Cy,9"], await RowsAsync(table));
    }

    [Fact]
    public async Task Empty_cell_keeps_the_value_of_a_column_that_cannot_be_null()
    {
        var table = await CreatePeopleAsync();
        Assert.Null(await ImportAsync(isGeo: false, table, "id,level\n1,\n3,\n"));
        Assert.Equal(["1,Oslo,Ada,5", "2,Oslo,Bob,6", "3,nobody,1"], await RowsAsync(table));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Rows_of_a_cycle_keep_their_other_columns(bool isGeo)
    {
        var table = await cluster.CreateAsync("id int PRIMARY KEY, up int REFERENCES SELF, name text");
        await cluster.RunAsync($"INSERT INTO {table} VALUES (1, NULL, 'Ada')");
        Assert.Null(await ImportAsync(isGeo, table, "id,up\n1,2\n2,3\n3,1\n"));
        Assert.Equal(["1\t2\tAda", "2\t3\t\\N", "3\t1\t\\N"], await cluster.QueryAsync($"TABLE {table}"));
    }

    [Fact]
    public async Task Atomic_import_gives_defaults_and_changes_no_existing_row()
    {
        var table = await CreatePeopleAsync();
        (await cluster.Api.ImportAsync(FileCluster.PathOf(table), "id,city\n1,Rome\n", "atomic=true")).Is(422);
        var report = (await cluster.Api.ImportAsync(FileCluster.PathOf(table), "id,city\n3,Bern\n", "atomic=true")).Is(200).Json;
        Assert.Equal("insert 1 0", Members(report, "mode", "created", "replaced"));
        Assert.Equal(["1,Oslo,Ada,5", "2,Oslo,Bob,6", "3,Bern,nobody,1"], await RowsAsync(table));
    }

    [Fact]
    public async Task Report_counts_new_and_replaced_rows_also_when_the_request_is_repeated()
    {
        var table = await cluster.CreateAsync("id int PRIMARY KEY, city text, name text NOT NULL");
        await cluster.RunAsync($"INSERT INTO {table} VALUES (1, 'Oslo', 'Ada'), (2, 'Oslo', 'Bob')");
        const string Lines = """
            {"id":1,"city":"Rome"}
            {"id":2,"city":"Rome"}
            {"id":3,"name":"Cy"}
            {"id":4,"city":"Rome"}
            """;
        for (var attempt = 0; attempt < 2; attempt++)
        {
            var report = (await cluster.Api.ImportAsync(FileCluster.PathOf(table), Lines, "", ("Idempotency-Key", table))).Is(200).Json;
            Assert.Equal("upsert 4 3 1 2 1", Members(report, "mode", "rows", "written", "created", "replaced", "failed"));
            Assert.Equal(
                "4 missing-column the row is new, and the column name has no value and no default",
                Members(report.GetProperty("failures")[0], "line", "code", "detail"));
        }
    }

    [Fact]
    public async Task Command_line_counts_new_and_replaced_rows()
    {
        var table = await CreatePeopleAsync();
        var file = cluster.Geo.File("cities.csv", "id,city\n1,Rome\n2,Rome\n3,Bern\n");
        Assert.Equal(
            "The file lacks the columns name, level. Existing rows keep these values, and new rows get the defaults.\n"
                + "3 rows were written: 1 new, 2 replaced.\n",
            (await cluster.Geo.RunAsync(["import", $"d.{table}", file])).Errors);
        var repeated = await cluster.Geo.RunAsync(["import", $"d.{table}", file]);
        Assert.Contains("0 rows were written.\n", repeated.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Dry_run_tells_which_columns_the_file_has_and_which_it_lacks()
    {
        var table = await cluster.CreateAsync(
            "id int PRIMARY KEY, city text, zip text, name text NOT NULL, twice int GENERATED ALWAYS AS (2 * id) STORED");
        const string Lines = """
            {"id":1,"City":"Rome","zip":null}
            {"id":2,"City":"Bern"}
            """;
        var report = (await cluster.Api.ImportAsync(FileCluster.PathOf(table), Lines, "dryRun=true")).Is(200).Json;
        Assert.Equal(
            ["id id 0 True", "city City 0 False", "zip zip 1 False", "name  2 True", "twice  2 False"],
            report.GetProperty("table").GetProperty("columns").EnumerateArray()
                .Select(static column => Members(column, "name", "source", "rowsWithout", "required")));
        Assert.Equal(
            "The file lacks the column name. Some rows lack the column zip. Existing rows keep these values, and new rows get the "
                + "defaults. A new row without the column name fails, because there is no default.",
            Assert.Single(report.GetProperty("notes").EnumerateArray()).GetString());

        var shown = await cluster.Geo.RunAsync(["import", $"d.{table}", cluster.Geo.File("rows", Lines), "--dry-run", "--mode", "put"]);
        Assert.Matches(@"zip +string +zip \(missing in 1 row\)\nname +string +\(missing\)", shown.Output);
        Assert.Contains("Because of --mode put, existing rows lose these values", shown.Errors, StringComparison.Ordinal);
    }

    private static string Members(JsonElement json, params string[] names) => string.Join(' ', names.Select(json.GetProperty));

    private async Task<string> CreatePeopleAsync()
    {
        var table = await cluster.CreateAsync(People);
        await cluster.RunAsync($"INSERT INTO {table} VALUES (1, 'Oslo', 'Ada', 5), (2, 'Oslo', 'Bob', 6)");
        return table;
    }

    private Task<string[]> RowsAsync(string table) =>
        cluster.QueryAsync($"SELECT concat_ws(',', id, city, name, level) FROM {table} ORDER BY id");

    private Task<string?> ImportAsync(bool isGeo, string table, string text, string? mode = null) => isGeo
        ? cluster.GeoImportAsync(table, mode is null ? [] : ["--mode", mode], Encoding.UTF8.GetBytes(text))
        : cluster.ImportAsync(table, mode is null ? "" : $"mode={mode}", Encoding.UTF8.GetBytes(text));
}
