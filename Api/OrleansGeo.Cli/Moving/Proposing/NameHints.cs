using System.Text.RegularExpressions;

namespace OrleansGeo.Cli.Moving.Proposing;

/// <summary>Classifies tables and columns by their English names. Case, quotes and plurals do not matter.</summary>
internal static partial class NameHints
{
    private const string Tenants = "tenant|organi[sz]ation|org|workspace";
    private const string Groups = $"{Tenants}|account|company|team|customer|client|shop|store|merchant";
    private const string People = "user|person|people|member|employee|staff|patient|student|author|player|admin|contact|subscriber";
    private const RegexOptions Options = RegexOptions.ExplicitCapture;

    [GeneratedRegex(@"\p{Lu}+(?!\p{Ll})|\p{Lu}?[\p{Ll}\p{Lo}]+|\d+", Options, 1_000)]
    private static partial Regex Word { get; }

    [GeneratedRegex("(?<=[^aeiou])ies$|(?<=ss|x|ch|sh|tus)es$|(?<![su])s$", Options, 1_000)]
    private static partial Regex Plural { get; }

    [GeneratedRegex($"(^| )({Tenants})$", Options, 1_000)]
    private static partial Regex TenantTable { get; }

    [GeneratedRegex($"(^| )({Groups})$", Options, 1_000)]
    private static partial Regex GroupTable { get; }

    [GeneratedRegex($"(^| )({People})$", Options, 1_000)]
    private static partial Regex PeopleTable { get; }

    [GeneratedRegex(
        "(^| )(plan|tier|country|currency|language|locale|time ?zone|region|status|type|kind|category|level|permission|feature|unit)$",
        Options, 1_000)]
    private static partial Regex ReferenceTable { get; }

    [GeneratedRegex(
        "(^| )(migration( history)?|schema (history|version)|alembic version|db version|databasechangelog)$", Options, 1_000)]
    private static partial Regex HistoryTable { get; }

    [GeneratedRegex($"(^| )({Groups}|{People}|profile|session|address|login|credential|identity|invitation)$", Options, 1_000)]
    private static partial Regex PersonalTable { get; }

    [GeneratedRegex(
        "(^| )(e?mail|phone|telephone|mobile|password|passwd|birth|birthday|birthdate|dob|address|street|ip|ssn|iban|passport|salary|gender"
        + $"|token|(first|last|full|given|family|sur|nick|user) ?name|({Groups}|{People}|owner) ?(uu)?id|tenant)( |$)",
        Options, 1_000)]
    private static partial Regex PersonalColumn { get; }

    [GeneratedRegex("(^| )(region|country|continent|city)( ?(id|code))?$", Options, 1_000)]
    private static partial Regex PlaceColumn { get; }

    /// <summary>Returns the words of a name in lower case and in the singular: <c>"OrderLines"</c> has <c>order line</c>.</summary>
    public static string WordsOf(string name) => string.Join(' ', Word.Matches(name).Select(static word => Plural.Replace(
        string.Concat(word.Value.Select(char.ToLowerInvariant)), static ending => ending.Value == "ies" ? "y" : "")));

    /// <summary>True for a name such as <c>organizations</c>, which hardly means anything but tenants.</summary>
    public static bool IsOfTenants(TableShape table) => TenantTable.IsMatch(WordsOf(table.Table));

    /// <summary>True also for a name such as <c>accounts</c>, which often means tenants.</summary>
    public static bool IsOfGroups(TableShape table) => GroupTable.IsMatch(WordsOf(table.Table));

    public static bool IsOfPeople(TableShape table) => PeopleTable.IsMatch(WordsOf(table.Table));

    /// <summary>True for a name such as <c>currencies</c>, whose rows all tenants share.</summary>
    public static bool IsOfReferenceData(TableShape table) => ReferenceTable.IsMatch(WordsOf(table.Table));

    /// <summary>True for the table in which a tool such as EF Core, Rails or Flyway lists the applied migrations.</summary>
    public static bool IsOfMigrations(TableShape table) => HistoryTable.IsMatch(WordsOf(table.Table));

    /// <summary>True if the name of a table or of one of its columns suggests data about people or customers.</summary>
    public static bool IsPersonal(TableShape table) =>
        PersonalTable.IsMatch(WordsOf(table.Table)) || table.Columns.Any(static column => PersonalColumn.IsMatch(WordsOf(column.Name)));

    /// <summary>Returns a column whose name suggests a place; or null.</summary>
    public static string? FindPlace(TableShape table) =>
        table.Columns.FirstOrDefault(static column => column.Kind is not null && PlaceColumn.IsMatch(WordsOf(column.Name)))?.Name;
}
