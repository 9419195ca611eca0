namespace OrleansGeo.Sql.Procedures;

/// <summary>The memory, the messages and the compiled expressions of all calls within one statement of a client.</summary>
/// <param name="context">The context of that statement.</param>
internal sealed class CodeState(EvaluationContext context)
{
    public const long BytesMax = 128L << 20;

    private const long StepWorkBytes = 256;
    private const long SliceWorkBytes = 1 << 20;

    private readonly MessageCount _messages = new(earlierBytes: 0);
    private long _yieldAt = context.WorkBytes + SliceWorkBytes;

    public EvaluationContext Context => context;

    public PlainExpressions Expressions { get; } = new(context);

    /// <summary>The memory of the variables and the rows that the running calls hold.</summary>
    public long Bytes { get; private set; }

    /// <summary>The sum of <see cref="Bytes"/> and the memory of the notices and warnings.</summary>
    public long BytesWithMessages => Bytes + _messages.Bytes;

    public List<string> Notices { get; } = [];

    public List<string> Warnings { get; } = [];

    public bool DropsNotices { get; set; }

    public bool DropsWarnings { get; set; }

    /// <summary>Fails if further memory would exceed the limit.</summary>
    public void Check(long bytes)
    {
        if (bytes > 0 && Bytes + bytes > BytesMax)
        {
            throw new SqlException(
                SqlStates.LimitExceeded, $"the variables and rows of the functions need more than {BytesMax >> 20} MiB; use fewer at once");
        }
    }

    /// <summary>Counts memory, or releases it if the number is negative.</summary>
    public void Reserve(long bytes)
    {
        Check(bytes);
        Bytes += bytes;
    }

    /// <summary>Counts one step, and tells if the code must yield now.</summary>
    public bool Spend()
    {
        if ((context.WorkBytes += StepWorkBytes) < _yieldAt)
        {
            return false;
        }

        _yieldAt = context.WorkBytes + SliceWorkBytes;
        return true;
    }

    public void Notify(string message, bool isWarning)
    {
        if (isWarning ? DropsWarnings : DropsNotices)
        {
            return;
        }

        if (_messages.TryAdd(message))
        {
            (isWarning ? Warnings : Notices).Add(message);
        }
        else if (Warnings is not [.., MessageCount.TooMany])
        {
            Warnings.Add(MessageCount.TooMany);
        }
    }
}
