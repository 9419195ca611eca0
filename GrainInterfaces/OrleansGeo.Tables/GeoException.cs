using System.Globalization;
using OrleansGeo.Sql;
using OrleansGeo.Wire;

namespace OrleansGeo.Tables;

/// <summary>
/// The base of all exceptions for failed calls. Each subclass in this file tells the caller what to do. A read that finds no row is not a
/// failure. A call whose token is cancelled throws <see cref="OperationCanceledException"/>, and its write may or may not be executed.
/// </summary>
public abstract class GeoException : Exception
{
    // Orleans sends the message and the Data of an exception, and no fields. So the properties are kept in Data. Unlike a codec of their
    // own, this also reaches a caller that lacks this package.
    private const string KeyPrefix = "OrleansGeo.";

    // Every version reads the first encoding of answers.
    private const byte AnswerVersion = 1;

    private GeoResult<object>? _answer;

    private protected GeoException(GeoError error, ResponseMeta meta, Exception? inner = null)
        : base(error.Detail, inner)
    {
        _answer = new(null, error, meta);
        Keep(nameof(Answer), StoreWire.EncodeAnswer(AnswerVersion, _answer, static (_, _) => { }));
    }

    /// <summary>The error of the cluster.</summary>
    public GeoError Error => Answer.Error!;

    /// <summary>The cost of the call.</summary>
    public ResponseMeta Meta => Answer.Meta;

    /// <summary>The SQLSTATE of a failed statement of SQL, such as <c>23505</c>; null if the cluster returned none.</summary>
    public string? SqlState => Error.Facts?.GetValueOrDefault(SqlFacts.State);

    /// <summary>The violated check, key or unique index; null if the error names none.</summary>
    public string? ConstraintName => Error.Facts?.GetValueOrDefault(SqlFacts.Constraint);

    /// <summary>The table that the error is about; null if it names none.</summary>
    public string? TableName => Error.Facts?.GetValueOrDefault(SqlFacts.Table);

    /// <summary>The column whose type or <c>NOT NULL</c> is violated; null if the error names none.</summary>
    public string? ColumnName => Error.Facts?.GetValueOrDefault(SqlFacts.Column);

    /// <summary>
    /// The number of the wrong character of SQL, from 1; null if the error has no place. It counts the code points of the text that was
    /// sent, which has <c>$1</c>, <c>$2</c> and so on in place of the holes.
    /// </summary>
    public int? Position =>
        int.TryParse(Error.Facts?.GetValueOrDefault(SqlFacts.Position), CultureInfo.InvariantCulture, out var position) ? position : null;

    private GeoResult<object> Answer =>
        _answer ??= StoreWire.ReadAnswer<object>((byte[])Data[KeyPrefix + nameof(Answer)]!, static (ref _) => new());

    private protected string? GetText(string property) => Data[KeyPrefix + property] as string;

    private protected void Keep(string property, object? value) => Data[KeyPrefix + property] = value;

    internal static GeoException Of(GeoError error, ResponseMeta meta, string? requestId) => error.Kind switch
    {
        GeoErrorKind.PreconditionFailed or GeoErrorKind.AlreadyExists => new GeoConditionException(error, meta),
        _ when IsAbsentRow(error) || IsOutOfRange(error) => new GeoConditionException(error, meta),
        _ when error.EndsTransaction => new GeoTransactionOverException(error, meta),
        GeoErrorKind.OutcomeUnknown => new GeoOutcomeUnknownException(error, meta, requestId),
        GeoErrorKind.Overloaded or GeoErrorKind.QuorumUnavailable or GeoErrorKind.RegionUnavailable or GeoErrorKind.TooFresh
            or GeoErrorKind.DeadlineExceeded or GeoErrorKind.Conflict or GeoErrorKind.IdempotencyInFlight
            or GeoErrorKind.StorageFull =>
            new GeoUnavailableException(error, meta),
        _ => new GeoRequestException(error, meta),
    };

    /// <summary>True if the same call may succeed later. The outcome of a write may be unknown.</summary>
    internal static bool IsTransient(Exception failure) => failure is GeoUnavailableException or GeoOutcomeUnknownException;

    internal static bool IsAbsentRow(GeoError error) =>
        error.Kind == GeoErrorKind.NotFound && string.Equals(error.Code, "row-not-found", StringComparison.Ordinal);

    // The result of an increment does not fit its column.
    private static bool IsOutOfRange(GeoError error) =>
        error.Kind == GeoErrorKind.Unprocessable && string.Equals(error.Code, "out-of-range", StringComparison.Ordinal);
}

/// <summary>
/// The row does not have the state that the write requires: a condition is false; the row of an insert exists; the row of a patch, delete
/// or increment does not exist; or the result of an increment does not fit its column. Nothing was written. Read the row again and decide
/// what to do.
/// </summary>
public sealed class GeoConditionException : GeoException
{
    internal GeoConditionException(GeoError error, ResponseMeta meta)
        : base(error, meta)
    {
    }

    /// <summary>The version of the row; null if there was no row, or the cluster did not return the version.</summary>
    public HlcTimestamp? CurrentVersion => HlcTimestamp.TryParse(Found, out var version) ? version : null;

    // For a transaction, the detail is called "found", and may be "absent".
    private string? Found => Error.Facts?.GetValueOrDefault("version") ?? Error.Facts?.GetValueOrDefault("found");

    /// <summary>Waits for a write. Returns false if a row is not as the write requires.</summary>
    internal static async Task<bool> TryAsync(Task write)
    {
        try
        {
            await write;
            return true;
        }
        catch (GeoConditionException)
        {
            return false;
        }
    }
}

/// <summary>
/// Nothing was written or read, and the same call may succeed later: a queue is full, a quorum or region cannot be reached, local data is
/// older than requested, or the deadline passed. The client has already retried the call until its deadline.
/// </summary>
public sealed class GeoUnavailableException : GeoException
{
    internal GeoUnavailableException(GeoError error, ResponseMeta meta)
        : base(error, meta)
    {
    }

    /// <summary>The time after which a retry makes sense, if the cluster returned one.</summary>
    public TimeSpan? RetryAfter => Error.RetryAfterMs is { } ms ? TimeSpan.FromMilliseconds(ms) : null;
}

/// <summary>
/// The write may have been executed, or may still be: no attempt before the deadline returned the outcome. Repeat the same call with the
/// same <see cref="RequestId"/> within 24 hours. The write is executed at most once, and the response is that of the first execution.
/// </summary>
public sealed class GeoOutcomeUnknownException : GeoException
{
    internal GeoOutcomeUnknownException(GeoError error, ResponseMeta meta, string? requestId)
        : base(error, meta)
    {
        Keep(nameof(RequestId), requestId);
    }

    /// <summary>
    /// The value for <see cref="WriteOptions.RequestId"/> or <see cref="SqlOptions.RequestId"/> of the next attempt; null if the call wrote
    /// no row.
    /// </summary>
    public string? RequestId => GetText(nameof(RequestId));
}

/// <summary>
/// An open transaction has ended, and nothing was written: rows that it had read were changed, its node failed, or it was idle for too
/// long. Begin a new transaction; <see cref="GeoDatabase.RunAsync"/> does this automatically.
/// </summary>
public sealed class GeoTransactionOverException : GeoException
{
    internal GeoTransactionOverException(GeoError error, ResponseMeta meta)
        : base(error, meta)
    {
    }
}

/// <summary>
/// The request is invalid: an unknown table or column, a wrong type, or too much data. Nothing was written, and the same call will fail
/// again.
/// </summary>
public sealed class GeoRequestException : GeoException
{
    internal GeoRequestException(GeoError error, ResponseMeta meta)
        : base(error, meta)
    {
    }
}

/// <summary>
/// A C# type does not match a table, or a value cannot be converted between them. The message names the property and the column.
/// </summary>
public sealed class GeoMappingException : GeoException
{
    private readonly Type? _rowType;

    internal GeoMappingException(Type rowType, string? property, string? column, string detail, Exception? inner = null)
        : base(new(GeoErrorKind.Unprocessable, "type-mapping", detail, column), ResponseMeta.Local(), inner)
    {
        _rowType = rowType;
        Keep(nameof(RowType), rowType.AssemblyQualifiedName);
        Keep(nameof(Property), property);
        Keep(nameof(Column), column);
    }

    /// <summary>The type of the rows; <see cref="object"/> in a process that received the exception and lacks the type.</summary>
    public Type RowType => _rowType ?? Type.GetType(GetText(nameof(RowType))!, throwOnError: false) ?? typeof(object);

    /// <summary>The property that caused the error; null if the whole type did.</summary>
    public string? Property => GetText(nameof(Property));

    /// <summary>The column that caused the error; null if the whole type did.</summary>
    public string? Column => GetText(nameof(Column));
}
