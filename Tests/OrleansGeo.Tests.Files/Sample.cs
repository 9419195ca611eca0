using System.Buffers;
using System.Text;
using OrleansGeo.Files.Values;

namespace OrleansGeo.Tests.Files;

/// <summary>Reads files for tests. Tables, options and rows are short texts.</summary>
internal static class Sample
{
    public const string Columns = "id:string,n:int64,note:string";

    /// <summary>
    /// Makes a table from <c>name:type,…</c>. The first column is the key. <c>:default</c> marks a required column with one. A type
    /// in angle brackets is a declared one, with a semicolon for its comma.
    /// </summary>
    public static FileTable Table(string columns) => new(
        "t",
        [
            .. columns.Split(',').Select(static column => column.Split(':'))
                .Select(static (parts, at) => Column(parts[0], parts[1]) with
                {
                    IsNullable = at > 0 && parts.Length == 2,
                    HasDefault = parts.Length > 2,
                }),
        ],
        [0]);

    /// <summary>Opens a file with options such as <c>a=1&amp;b=2</c>. Without columns, the table is new.</summary>
    public static RowFile Open(Stream content, string? columns = Columns, string options = "")
    {
        var given = options.Split('&', StringSplitOptions.RemoveEmptyEntries).Select(static one => one.Split('=', 2))
            .ToDictionary(static one => one[0], static one => one[1]);
        var parsed = new ImportOptions(given.GetValueOrDefault);
        return columns is null
            ? RowFile.OpenForNewTable(content, "t", parsed, TestContext.Current.CancellationToken)
            : RowFile.Open(content, Table(columns), parsed, TestContext.Current.CancellationToken);
    }

    public static RowFile Open(byte[] content, string? columns = Columns, string options = "") =>
        Open(new MemoryStream(content), columns, options);

    public static RowFile Open(string text, string? columns = Columns, string options = "") =>
        Open(Encoding.UTF8.GetBytes(text), columns, options);

    /// <summary>
    /// Returns the rows as <c>a|1|x / b|2|null</c>, in the order of the table's columns. A wrong row is its line and error.
    /// </summary>
    public static string Show(this RowFile file) => string.Join(" / ", file.Read().Select(static row => row.Error is null
        ? string.Join('|', row.Values.OrderBy(static one => one.Position).Select(static one => one.Value))
        : $"line {row.Line}: {row.Error}"));

    public static FileRefusedException Refusal(string text, string? columns = Columns, string options = "") =>
        Assert.Throws<FileRefusedException>(() => Open(text, columns, options).Show());

    public static byte[] Write(FileFormat format, FileTable table, IEnumerable<Datum[]> rows, bool isForSpreadsheet = false)
    {
        var output = new ArrayBufferWriter<byte>();
        using var writer = new RowFileWriter(output, format, table.Columns, isForSpreadsheet);
        foreach (var row in rows)
        {
            writer.Write(row);
        }

        writer.Complete();
        return output.WrittenSpan.ToArray();
    }

    private static FileColumn Column(string name, string type)
    {
        if (type is not ['<', .. var text, '>'])
        {
            return new(name, Enum.Parse<DatumType>(type, ignoreCase: true));
        }

        var declared = DeclaredType.Parse(text.Replace(';', ','));
        return new(name, declared.IsArray ? DatumType.Json : declared.Stored) { Declared = declared };
    }
}
