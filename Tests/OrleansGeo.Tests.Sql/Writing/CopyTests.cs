using System.Text;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Tests.Sql.Execution;

namespace OrleansGeo.Tests.Sql.Writing;

/// <summary>Where a test names PostgreSQL, its expected results were recorded from version 15.</summary>
public sealed class CopyTests
{
    private readonly MemoryEngine _engine = Blog.Create();

    public CopyTests() => _engine.Tables.Add(
        new("t",
        [
            new("id", SqlType.Integer, false) { Default = new ColumnDefault.Sequence(IsAlways: true) },
            new("a", SqlType.Text, true),
            new("b", SqlType.Named("varchar", 3), true) { Default = new ColumnDefault.Fixed(SqlValue.Text("d")) },
            new("twice", SqlType.Integer, true) { Default = TextDefaults.Computed("2 * id", [new("id", SqlType.Integer, false)]) },
        ], [0], []),
        []);

    [Theory]
    [InlineData("", "x\ty\n\\N\t\n", "x/y;null/")]
    [InlineData("", "x\ty\r\nz\tw", "x/y;z/w")]
    [InlineData("", "x\ty\rz\tw\r\\.\r", "x/y;z/w")]
    [InlineData("", "x\ty\n\\.\n\n\n", "x/y")]
    [InlineData("", "\\b\\t\\\\N\\101\\x42\\xg\\q\\\nz\t\\\t\n\\.\n", "\u0008\t\\NABxgq\nz/\t")]
    [InlineData("", "\\303\\251\tab   \n", "\u00e9/ab ")]
    [InlineData("", "", "")]
    [InlineData("(DELIMITER '|', NULL '')", "|\\|\n", "null/|")]
    [InlineData("(HEADER)", "any\n1\t2\n", "1/2")]
    [InlineData("(FORMAT csv, HEADER match, FREEZE off, ENCODING 'utf-8')", "a,\"b\"\n,\"\"\n", "null/")]
    [InlineData("CSV", "\"x,\"\"y\"\"\r\n\\.\n\",a\"b\"c\n\\.\n", "x,\"y\"\r\n\\.\n/abc")]
    [InlineData("WITH CSV HEADER DELIMITER AS ';' QUOTE '''' ESCAPE '\\'", "h\r\n'\\'\\\\\\x;';\"\r\n", "'\\\\x;/\"")]
    [InlineData("(FORMAT csv, FORCE_NOT_NULL (a), FORCE_NULL (b))", ",\"\"\n", "/null")]
    [InlineData("CSV NULL 'N' FORCE NULL a, b FORCE NOT NULL b", "\"N\",N\n", "null/N")]
    [InlineData("USING DELIMITERS ','", "1,2\n", "1/2")]
    [InlineData("", "x\n", "22P04")]
    [InlineData("", "x\ty\tz\n", "22P04")]
    [InlineData("", "x\ty\n\n", "22P04")]
    [InlineData("", "x\ty\nz\tw\r\n", "22P04")]
    [InlineData("", "x\ty\r\nz\tw\n", "22P04")]
    [InlineData("", "x\t\\.y\n", "22P04")]
    [InlineData("", "\\0\ty\n", "22021")]
    [InlineData("", "\\xff\ty\n", "22021")]
    [InlineData("", "x\tlong\n", "22001")]
    [InlineData("CSV", "x,\"y\n", "22P04")]
    [InlineData("CSV", "x;y\n", "22P04")]
    [InlineData("CSV", "x,y\nz\r,w\n", "22P04")]
    [InlineData("(HEADER match)", "b\ta\n", "22P04")]
    [InlineData("BINARY", "x\ty\n", "22P04")]
    public async Task Data_is_read_or_refused_as_by_PostgreSQL(string options, string data, string expected)
    {
        var error = await Record.ExceptionAsync(() => CopyInAsync($"t (a, b) FROM STDIN {options}", Encoding.UTF8.GetBytes(data)));
        Assert.Equal(expected, error is null ? await RowsAsync("a, b") : Assert.IsType<SqlException>(error).State);
    }

    [Theory]
    [InlineData("t TO STDOUT", "1\tx\\t\\\\,\"\\n\t\\N\n2\t\tN\n3\t\\\\.\t\u00e9\n")]
    [InlineData("t (b, a) TO STDOUT (FORMAT csv, HEADER)", "b,a\n,\"x\t\\,\"\"\n\"\nN,\"\"\n\u00e9,\\.\n")]
    [InlineData("t (a) TO STDOUT CSV", "\"x\t\\,\"\"\n\"\n\"\"\n\"\\.\"\n")]
    [InlineData("t TO STDOUT CSV NULL 'N' QUOTE '''' ESCAPE '\\' FORCE QUOTE id", "'1','x\t\\\\,\"\n',N\n'2',,'N'\n'3',\\.,\u00e9\n")]
    [InlineData("(SELECT b, id + 1 AS n FROM t ORDER BY id LIMIT 2) TO STDOUT (FORMAT csv, FORCE_QUOTE *, HEADER)",
        "b,n\n,\"2\"\n\"N\",\"3\"\n")]
    [InlineData("(SELECT a AS \"a,\" FROM t WHERE id = 1) TO STDOUT (DELIMITER ',', HEADER)", "a\\,\nx\\t\\\\\\,\"\\n\n")]
    [InlineData("(SELECT 1 WHERE false) TO STDOUT BINARY", "5047434f50590aff0d0a000000000000000000ffff")]
    [InlineData("(SELECT 1::int2, NULL) TO STDOUT (FORMAT binary)", "5047434f50590aff0d0a0000000000000000000002000000020001ffffffffffff")]
    [InlineData("(DELETE FROM t WHERE id = 2 RETURNING twice) TO STDOUT", "4\n")]
    public async Task Rows_are_written_as_by_PostgreSQL(string statement, string expected)
    {
        await _engine.RunAsync("""INSERT INTO t (a, b) VALUES (E'x\t\\,"\n', NULL), ('', 'N'), ('\.', 'é')""");
        var data = await CopyOutAsync(statement);
        var isBinary = statement.Contains("binary", StringComparison.OrdinalIgnoreCase);
        Assert.Equal(expected, isBinary ? Convert.ToHexStringLower(data) : Encoding.UTF8.GetString(data));
    }

    [Theory]
    [InlineData("none FROM STDIN", "42P01")]
    [InlineData("t (c) TO STDOUT", "42703")]
    [InlineData("t (a, a) FROM STDIN", "42701")]
    [InlineData("t (twice) FROM STDIN", "42P10")]
    [InlineData("t (twice) TO STDOUT", "42P10")]
    [InlineData("(SELECT 1) FROM STDIN", "42601")]
    [InlineData("(DELETE FROM t) TO STDOUT", "0A000")]
    [InlineData("t FROM STDIN (FORMAT xml)", "22023")]
    [InlineData("t FROM STDIN (SPEED 1)", "42601")]
    [InlineData("t FROM STDIN CSV BINARY", "42601")]
    [InlineData("t FROM STDIN (HEADER maybe)", "42601")]
    [InlineData("t FROM STDIN (NULL)", "42601")]
    [InlineData("t FROM STDIN BINARY NULL ''", "42601")]
    [InlineData("BINARY t FROM STDIN HEADER", "0A000")]
    [InlineData("t FROM STDIN DELIMITER 'ab'", "0A000")]
    [InlineData("t FROM STDIN DELIMITER 'n'", "22023")]
    [InlineData("t FROM STDIN DELIMITER E'\\n'", "22023")]
    [InlineData("t FROM STDIN QUOTE '\"'", "0A000")]
    [InlineData("t FROM STDIN CSV DELIMITER '\"'", "22023")]
    [InlineData("t FROM STDIN CSV NULL 'a,'", "0A000")]
    [InlineData("t FROM STDIN CSV FORCE QUOTE a", "0A000")]
    [InlineData("t TO STDOUT CSV FORCE NULL a", "0A000")]
    [InlineData("t TO STDOUT (HEADER match)", "0A000")]
    [InlineData("t (a) FROM STDIN CSV FORCE NULL b", "42P10")]
    [InlineData("t FROM STDIN (FORMAT csv, FORCE_NULL *)", "22023")]
    public void A_wrong_statement_has_the_state_of_PostgreSQL(string statement, string state) =>
        Assert.Equal(state, Assert.Throws<SqlException>(() => _engine.Prepare($"COPY {statement}")).State);

    [Theory]
    [InlineData("t FROM 'rows.csv'")]
    [InlineData("t TO PROGRAM 'gzip'")]
    [InlineData("t FROM STDIN WHERE id > 1")]
    [InlineData("t FROM STDIN (ENCODING 'SJIS')")]
    [InlineData("t FROM STDIN (ON_ERROR ignore)")]
    public void Other_forms_are_not_supported(string statement) =>
        Assert.Equal(SqlStates.FeatureNotSupported, Assert.Throws<SqlException>(() => _engine.Prepare($"COPY {statement}")).State);

    [Theory]
    [InlineData("CSV HEADER", "h\n1,\"x\ny\",z\nq,,\n", "type integer: \"q\" (COPY, line 4, column id)")]
    [InlineData("CSV", "1,x,y\r2,x\r", "missing data for column \"b\" (COPY, line 2)")]
    [InlineData("CSV", "1,x,y\n\\.\n2,x,y\n", "data follows the end-of-copy marker \\. (COPY, line 2)")]
    [InlineData("", "1\tx\ty\\.\n", "is not alone on its line (COPY, line 1)")]
    [InlineData("", "\uFEFF1\tx\ty\n", "byte order mark; save it as UTF-8 without one (COPY, line 1)")]
    public async Task An_error_names_its_line_and_nothing_is_written(string options, string data, string message)
    {
        var error = await Assert.ThrowsAsync<SqlException>(() => CopyInAsync($"t FROM STDIN {options}", Encoding.UTF8.GetBytes(data)));
        Assert.EndsWith(message, error.Message, StringComparison.Ordinal);
        Assert.Null(_engine.Sink.Changes);
    }

    [Fact]
    public async Task Columns_that_are_left_out_get_their_defaults()
    {
        Assert.Equal(2, await CopyInAsync("t (a) FROM STDIN", "x\ny\n"u8.ToArray()));
        Assert.Equal(1, await CopyInAsync("t FROM STDIN", "7\tz\t\\N\n"u8.ToArray()));
        Assert.Equal("1/x/d/2;2/y/d/4;7/z/null/14", await RowsAsync("*"));
    }

    [Theory]
    [InlineData(nameof(CopyFormat.Text))]
    [InlineData(nameof(CopyFormat.Csv))]
    [InlineData(nameof(CopyFormat.Binary))]
    public void Changed_data_is_refused_or_read_back_as_written(string format)
    {
        var layout = new CopyLayout(
            new(Enum.Parse<CopyFormat>(format)), [new("a", SqlType.Text), new("n", SqlType.Integer), new("list", SqlType.Text.ToArray())]);
        SqlValue[][] rows =
        [
            [SqlValue.Text("a\t\"é\",\r\n\\."), SqlValue.Int64(-5), SqlValue.Array([SqlValue.Text("x,\\"), SqlValue.Null])],
            [SqlValue.Text(""), SqlValue.Null, SqlValue.Null],
        ];
        var valid = Encode(layout, rows);
        Assert.Equal(rows, Decode(valid));
        Assert.All(Enumerable.Range(1, valid.Length), size => Assert.Equal(rows, DecodePieces(layout, valid, size)));
        ParserProperty.Holds($"COPY as {format}", _ => valid, data => Encode(layout, Decode(data)), times: 5);

        List<SqlValue[]> Decode(byte[] data)
        {
            try
            {
                return DecodePieces(layout, data, Math.Max(1, data.Length));
            }
            catch (SqlException refusal)
            {
                throw new RefusedException(refusal.Message);
            }
        }
    }

    [Theory]
    [InlineData(nameof(CopyFormat.Text), "a\r\nx\\\ny\r\né\r\n\\.\r\n\r\n", "x\ny|é")]
    [InlineData(nameof(CopyFormat.Text), "a\rx\ry", "x|y")]
    [InlineData(nameof(CopyFormat.Text), "a\nx\n\\.\n\ny\n", @"data follows the end-of-copy marker \. (COPY, line 3)")]
    [InlineData(nameof(CopyFormat.Csv), "a\n\"x\n\\.\n\"\"\n\"\ny\n", "x\n\\.\n\"\n|y")]
    [InlineData(nameof(CopyFormat.Csv), "a\n\"x\ny\"\nz,\n", "extra data after last expected column (COPY, line 4)")]
    [InlineData(nameof(CopyFormat.Csv), "a\n\"x\n", "unterminated CSV quoted field (COPY, line 2)")]
    public void Rows_and_errors_do_not_depend_on_where_the_pieces_end(string format, string text, string expected)
    {
        var layout = new CopyLayout(new(Enum.Parse<CopyFormat>(format)) { Header = CopyHeader.Match }, [new("a", SqlType.Text)]);
        var data = Encoding.UTF8.GetBytes(text);
        Assert.All(Enumerable.Range(1, data.Length), size => Assert.Equal(expected, Decode(size)));

        string Decode(int size)
        {
            try
            {
                return string.Join('|', DecodePieces(layout, data, size).Select(static row => SqlType.Text.Format(row[0])));
            }
            catch (SqlException refusal)
            {
                return refusal.Message;
            }
        }
    }

    private static List<SqlValue[]> DecodePieces(CopyLayout layout, byte[] data, int size)
    {
        var (input, rows) = (new CopyInput(default), new List<SqlValue[]>());
        for (var first = 0; first == 0 || first < data.Length; first += size)
        {
            input = input.Next(data.AsMemory(first, Math.Min(size, data.Length - first)), hasMore: first + size < data.Length);
            for (var decoder = input.Open(layout, new()); decoder.Next(new()) is { } row;)
            {
                rows.Add(row);
            }
        }

        return rows;
    }

    private static byte[] Encode(CopyLayout layout, IEnumerable<SqlValue[]> rows)
    {
        var encoder = new CopyEncoder(layout, new());
        ImmutableArray<byte>[] messages = [.. encoder.Header(), .. rows.Select(encoder.Encode), .. encoder.Trailer()];
        return [.. messages.SelectMany(static message => message)];
    }

    private async Task<long?> CopyInAsync(string statement, byte[] data) =>
        (await _engine.RunAsync(_engine.Prepare($"COPY {statement}").With(new() { CopyInput = new(data) }))).ChangedRows;

    private async Task<byte[]> CopyOutAsync(string statement)
    {
        var (query, rows) = (_engine.Prepare($"COPY {statement}"), new List<SqlValue[]>());
        _engine.Sink.ResetCounts();
        await foreach (var batch in query.RunAsync(_engine.Tables, _engine.Sink, _engine))
        {
            rows.AddRange(batch);
        }

        Assert.Equal(("COPY", rows.Count), (query.Command, query.ChangedRows));
        return Encode(query.Copy!, rows);
    }

    private async Task<string> RowsAsync(string columns) => string.Join(
        ';', (await _engine.RunAsync($"SELECT {columns} FROM t ORDER BY id")).Rows.Select(
            row => string.Join('/', row.Select(one => one ?? "null"))));
}
