namespace OrleansGeo.Expressions;

/// <summary>
/// The system column <c>xmin</c>, which clients use as the version of a row. It is a hash of the row's commit timestamp. A transaction can
/// show the version of its own writes before it has that timestamp; it then draws one, and stores it with its rows. Clients keep versions,
/// so the hashes must be the same in all builds.
/// </summary>
internal static class RowVersion
{
    public const string ColumnName = "xmin";

    /// <summary>PostgreSQL reserves the smaller ids, and zero is the version of an object that a client has not saved.</summary>
    private const uint FirstId = 3;

    private static readonly ScalarFunction s_written = new(
        ColumnName, [], SqlType.Xid, FunctionTraits.Volatile, _ => static call => SqlValue.Int64(call.Context.OwnRowVersion!.Show()));

    /// <summary>The version of the rows that the statement writes.</summary>
    public static Expression OfWrittenRow { get; } = new Call(s_written, [], SqlType.Xid);

    public static bool IsOfWrittenRow(Expression value) => value is Call call && ReferenceEquals(call.Function, s_written);

    /// <summary>Refuses values whose order is asked for if one is a cast of a version, such as <c>xmin::text::bigint</c>.</summary>
    /// <exception cref="SqlException">One is. A search for newer rows would miss about half of them.</exception>
    public static void RefuseOrder(ImmutableArray<Expression> values)
    {
        foreach (var value in values)
        {
            for (var cast = value as Cast; cast is not null; cast = cast.Operand as Cast)
            {
                if (cast.Operand.Type.Kind == TypeKind.Xid)
                {
                    throw new SqlException(
                        SqlStates.FeatureNotSupported,
                        "the values of xmin have no order; compare them with =, or find changed rows with a change feed");
                }
            }
        }
    }

    /// <summary>Returns the version of a row that has this commit timestamp and stores no version.</summary>
    public static uint Of(HlcTimestamp committedAt) => Draw(new(committedAt.Value));

    /// <summary>Returns a new version.</summary>
    public static uint Draw(Prng random) => Math.Max(FirstId, (uint)(random.NextUInt64() >> 32));
}

/// <summary>The <see cref="RowVersion"/> of the rows that a transaction writes.</summary>
internal interface IOwnRowVersion
{
    /// <summary>Returns the version. The commit then stores it with the rows.</summary>
    uint Show();
}
