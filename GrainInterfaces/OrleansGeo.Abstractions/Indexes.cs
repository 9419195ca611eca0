namespace OrleansGeo;

/// <summary>The definition of a secondary index, which finds rows by its columns, in their order.</summary>
/// <param name="Name">The name, with the rules of column names. It is unique in the table.</param>
/// <param name="Columns">
/// At least one column. A string column written as <c>lower(email)</c> is indexed without its letter case. If a column is itself named
/// <c>lower(x)</c> or <c>"lower(x)"</c>, put its name in one more pair of double quotes.
/// </param>
/// <param name="Unique">
/// True if no two rows may have the same values in all of these columns, whatever their regions. Nulls are not equal to each other.
/// </param>
[Encoded]
public sealed record IndexSpec(string Name, ImmutableArray<string> Columns, bool Unique = false)
{
    /// <summary>Further columns that the index contains, so that reads of only these columns can be served from the index alone.</summary>
    public ImmutableArray<string> Storing { get; init; } = [];

    /// <summary>The kind of constraint or index that SQL has declared.</summary>
    [Since(2)]
    public IndexRole Role { get; init => field = value == default ? IndexRole.Index : value; } = IndexRole.Index;

    /// <summary>Its comment of SQL, or null.</summary>
    [StoredSince(3)]
    internal string? Comment { get; init; }

    /// <summary>The comment of the constraint that it enforces, or null.</summary>
    [StoredSince(3)]
    internal string? ConstraintComment { get; init; }

    /// <summary>The declared order of each of <see cref="Columns"/>; empty if all are plain. No entry depends on it.</summary>
    [StoredSince(3)]
    internal ImmutableArray<IndexOrder> Orders { get; init; } = [];

    internal IndexOrder OrderAt(int position) => Orders.ElementAtOrDefault(position);

    /// <summary>Returns the element of <see cref="Columns"/> that indexes a string column without its letter case.</summary>
    public static string Lower(string column) => $"lower({column})";

    /// <summary>True if an element of <see cref="Columns"/> has the form of <see cref="Lower"/>, or is <c>lowercase(column)</c>.</summary>
    public static bool IsLower(string element) => element is ['l', 'o', 'w', 'e', 'r', '(', .., ')'] || IsLowerCase(element);

    /// <summary>Returns the name of the column in an element of <see cref="Columns"/>.</summary>
    public static string ColumnOf(string element) =>
        IsLower(element) ? element[(element.IndexOf('(') + 1)..^1] : LooksLower(element) ? element[1..^1] : element;

    /// <summary>Returns the names of the columns in <see cref="Columns"/>.</summary>
    public ImmutableArray<string> ColumnNames() => [.. Columns.Select(ColumnOf)];

    /// <summary>
    /// Returns the element that indexes exactly what <c>lower</c> of SQL returns. Unlike <see cref="Lower"/>, it keeps the forms of a small
    /// letter apart, such as both sigmas. It needs cluster version 3.
    /// </summary>
    internal static string LowerCase(string column) => $"lowercase({column})";

    internal static bool IsLowerCase(string element) => element.StartsWith("lowercase(", StringComparison.Ordinal) && element.EndsWith(')');

    /// <summary>Returns the element of <see cref="Columns"/> that indexes the values of a column as they are.</summary>
    internal static string ElementOf(string column) => LooksLower(column) ? $"\"{column}\"" : column;

    /// <summary>Returns the elements for the columns of a key.</summary>
    internal static ImmutableArray<string> ElementsOf(ImmutableArray<string> columns) => ImmutableArray.CreateRange(columns, ElementOf);

    /// <summary>Returns the same kind of element for another column.</summary>
    internal static string WithColumn(string element, string column) =>
        IsLowerCase(element) ? LowerCase(column) : IsLower(element) ? Lower(column) : ElementOf(column);

    private static bool LooksLower(string name)
    {
        var quotes = Math.Min(name.Length - name.AsSpan().TrimStart('"').Length, name.Length / 2);
        return !name.AsSpan(name.Length - quotes).ContainsAnyExcept('"') && IsLower(name[quotes..^quotes]);
    }
}

/// <summary>The declared direction of a part of an index, and the place of its nulls.</summary>
internal readonly record struct IndexOrder(bool IsDescending, bool HasNullsFirst);

/// <summary>The state of an index. Different nodes may use two consecutive states at the same time.</summary>
public enum IndexPhase : byte
{
    /// <summary>Writes of rows remove entries from the index, and add none.</summary>
    Leaving = 1,

    /// <summary>Writes of rows update the index, but reads do not use it, because it may lack rows that existed before.</summary>
    Filling = 2,

    /// <summary>The index is complete, and reads use it.</summary>
    Ready = 3,
}

/// <summary>The state of an index.</summary>
/// <param name="Id">The id of the index, which is never reused.</param>
/// <param name="Phase">The phase of its life.</param>
[Encoded]
public sealed record IndexState(long Id, IndexPhase Phase)
{
    /// <summary>
    /// The oldest timestamp at which reads can use the index; zero if it was created with its table. Rows have no entries before that
    /// timestamp.
    /// </summary>
    [NotEncoded]
    public HlcTimestamp ReadableFrom { get; init; }
}
