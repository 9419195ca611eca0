using System.Text.RegularExpressions;

namespace OrleansGeo.Tests.Api.Cli.Moving;

/// <summary>Dumps both sides of a move. That of the target passes through PostgreSQL, so that its expressions get the same form.</summary>
internal sealed partial class ComparedDumps(TestMove move, PostgresServer postgres)
{
    private const string Options = "-c TimeZone=UTC -c quote_all_identifiers=off -c bytea_output=hex -c standard_conforming_strings=on";

    // Comments of the dump, and statements that only tune PostgreSQL.
    [GeneratedRegex(
        @"^(--|\\(un)?restrict |ALTER TABLE .* (CLUSTER ON|REPLICA IDENTITY) ).*\n", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Noise { get; }

    public string SchemaOfSource() => string.Join('\n', Dump(move.Name, "--schema-only"));

    /// <summary>Asserts that both sides have the same objects, rows and values of sequences.</summary>
    public async Task AssertEqualAsync()
    {
        var file = Path.Combine(move.Folder, "target.sql");
        Run("pg_dump", "--no-owner", "--no-acl", "--no-comments", $"--file={file}", move.TargetUrl);
        await move.SuperuserAsync("CREATE DATABASE back TEMPLATE template0 LOCALE 'C.utf8'");
        Run("psql", "-Xq", "-v", "ON_ERROR_STOP=1", $"--file={file}", UrlOf("back"));

        var (expected, found) = (Dump(move.Name, "--no-comments"), Dump("back", "--no-comments"));

        Assert.True(
            expected.SequenceEqual(found),
            $"only the source has:\n{Describe(expected.Except(found))}\nonly the target has:\n{Describe(found.Except(expected))}");

        static string Describe(IEnumerable<string> lines) =>
            string.Join('\n', lines.Take(9).Select(static line => line[..Math.Min(line.Length, 400)]));
    }

    // Returns the statements, and each row with its table, in one order.
    private List<string> Dump(string database, string option)
    {
        var dump = Noise.Replace(Run("pg_dump", "--no-owner", "--no-acl", "--no-publications", option, UrlOf(database)), "");
        return
        [
            .. from block in dump.Split("\n\n", StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
               let lines = block.Split('\n')
               from item in block.StartsWith("COPY ", StringComparison.Ordinal) ? lines.Select(line => $"{lines[0]} {line}") : [block]
               orderby item
               select item,
        ];
    }

    private string UrlOf(string database) =>
        $"postgres://postgres@127.0.0.1:{postgres.Port}/{database}?options={Uri.EscapeDataString(Options)}";

    private string Run(string program, params string[] arguments)
    {
        var (code, output, errors) = InstalledTool.Run(postgres.PathOf(program), arguments, "no dumps were compared");
        Assert.True(code == 0, errors);
        return output;
    }
}
