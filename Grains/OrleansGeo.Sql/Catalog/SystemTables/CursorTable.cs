using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Catalog;

/// <summary>A row of pg_cursors.</summary>
internal sealed record CursorFacts(CursorSyntax Syntax, string Statement, long CreatedUnixMs);

/// <summary>The view pg_cursors. A query may run on another node than its connection, so the rows are facts of the session.</summary>
internal static class CursorTable
{
    public const string Setting = "geo.cursors";

    public static SystemTable Create() =>
        new SystemTableBuilder<CursorFacts>(
            12077, PlanNeeds.Cursors, "name statement:text is_holdable is_binary is_scrollable:bool creation_time:timestamptz")
            .With("name", static one => one.Syntax.Name)
            .With("statement", static one => one.Statement)
            .With("is_holdable", static one => one.Syntax.IsHoldable)
            .With("is_binary", static one => one.Syntax.IsBinary)
            .With("is_scrollable", static one => one.Syntax.CanScroll)
            .With("creation_time", static one => one.CreatedUnixMs * 1_000)
            .OfSession(static context => context.Session?.SettingOf(Setting) is { } rows ? Decode(rows) : []);

    public static string Encode(IEnumerable<CursorFacts> cursors)
    {
        var writer = new CodecWriter();
        foreach (var (syntax, statement, createdUnixMs) in cursors)
        {
            writer.WriteString(syntax.Name);
            writer.WriteBool(syntax.IsHoldable);
            writer.WriteBool(syntax.IsBinary);
            writer.WriteBool(syntax.CanScroll);
            writer.WriteString(statement);
            writer.WriteInt64(createdUnixMs);
        }

        return Convert.ToBase64String(writer.Written);
    }

    private static List<CursorFacts> Decode(string rows)
    {
        var reader = new CodecReader(Convert.FromBase64String(rows));
        var all = new List<CursorFacts>();
        while (reader.Remaining > 0)
        {
            var syntax = new CursorSyntax(reader.ReadString())
            {
                IsHoldable = reader.ReadBool(),
                IsBinary = reader.ReadBool(),
                CanScroll = reader.ReadBool(),
            };
            all.Add(new(syntax, reader.ReadString(), reader.ReadInt64()));
        }

        return all;
    }
}
