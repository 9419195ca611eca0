namespace OrleansGeo.Expressions;

/// <summary>Reads <c>1 year 2 mons -3 days 04:05:06 ago</c>, <c>1-2 3 4:05</c> and <c>P1Y2M3DT4H5M6S</c>.</summary>
internal sealed class IntervalParser
{
    private readonly TimeScanner _scanner;
    private Int128 _years;
    private Int128 _months;
    private Int128 _days;
    private Int128 _microseconds;
    private int _seenUnits;
    private bool _isAllNegative;

    private IntervalParser(string text) => _scanner = new(text, "interval");

    public static Interval Parse(string text, IntervalForm form)
    {
        var parser = new IntervalParser(text) { _isAllNegative = form == IntervalForm.SqlStandard && HasOnlyLeadingMinus(text) };
        if (parser._scanner.Take('P'))
        {
            parser.ReadIso();
        }
        else
        {
            parser.ReadFields();
        }

        return Interval.Checked((parser._years * 12) + parser._months, parser._days, parser._microseconds);
    }

    // In the standard of SQL, such a sign belongs to all fields. A hyphen after a digit separates years and months.
    private static bool HasOnlyLeadingMinus(string text) => text.TrimStart(' ', '\t', '\n', '\r', '@') is ['-', .. var rest]
        && !rest.Where((next, i) => next == '+' || (next == '-' && (i == 0 || !char.IsAsciiDigit(rest[i - 1])))).Any();

    private void ReadIso()
    {
        var (inTime, hasUnit) = (false, false);
        do
        {
            if (_scanner.Take('T'))
            {
                (inTime, hasUnit) = (true, false);
                continue;
            }

            var sign = _scanner.Take('-') ? -1 : 1;
            var digits = _scanner.DigitCount;
            var (whole, fraction) = ReadIsoAmount();
            if (!hasUnit && (_scanner.Peek(), inTime) is ('-' or 'T', false) or (':', true) or ('\0', _))
            {
                ReadIsoWithoutUnits(inTime, digits, sign * whole, sign * fraction);
                continue;
            }

            hasUnit = true;
            var unit = (_scanner.Peek(), inTime) switch
            {
                ('Y', false) => TimeField.Year,
                ('M', false) => TimeField.Month,
                ('W', false) => TimeField.Week,
                ('D', false) => TimeField.Day,
                ('H', true) => TimeField.Hour,
                ('M', true) => TimeField.Minute,
                ('S', true) => TimeField.Second,
                ('-' or ':' or 'T' or 'e' or 'E' or '\0', _) => throw _scanner.Unsupported(),
                _ => throw _scanner.Invalid(),
            };
            _scanner.Position++;
            Add(unit, sign * whole, sign * fraction);
        }
        while (!_scanner.IsAtEnd);
    }

    // Reads the rest of the date or of the time in P0001-02-03T04:05:06 or P00010203T040506, after its first number.
    private void ReadIsoWithoutUnits(bool inTime, int digits, Int128 whole, double fraction)
    {
        TimeField[] units = inTime
            ? [TimeField.Hour, TimeField.Minute, TimeField.Second]
            : [TimeField.Year, TimeField.Month, TimeField.Day];
        var separator = inTime ? ':' : '-';
        if (digits == (inTime ? 6 : 8) && _scanner.Peek() != separator)
        {
            Add(units[0], whole / 10_000, 0);
            Add(units[1], whole / 100 % 100, 0);
            if (fraction != 0)
            {
                throw _scanner.Unsupported();
            }

            Add(units[2], whole % 100, 0);
        }
        else
        {
            Add(units[0], whole, fraction);
        }

        for (var i = 1; i < units.Length && _scanner.Take(separator); i++)
        {
            var sign = _scanner.Take('-') ? -1 : 1;
            (whole, fraction) = ReadIsoAmount();
            Add(units[i], sign * whole, sign * fraction);
        }

        _scanner.Require(_scanner.IsAtEnd || (!inTime && _scanner.Peek() == 'T'));
    }

    private void ReadFields()
    {
        _scanner.SkipSpaces();
        _scanner.Take('@');
        _scanner.SkipSpaces();
        while (!_scanner.IsAtEnd && !_scanner.IsAtLetter)
        {
            ReadField();
            _scanner.SkipSpacesAndCommas();
            _scanner.Take('@');
            _scanner.SkipSpaces();
        }

        var last = _scanner.Word();
        _scanner.SkipSpaces();
        if (last == "ago" && _scanner.IsAtDigit)
        {
            throw _scanner.Unsupported();
        }

        _scanner.Require(_seenUnits != 0 && _scanner.IsAtEnd && last is "" or "ago");

        if (last == "ago")
        {
            RequireInRange(_years != int.MinValue && _months != int.MinValue && _days != int.MinValue && _microseconds != long.MinValue);

            (_years, _months, _days, _microseconds) = (-_years, -_months, -_days, -_microseconds);
        }
    }

    private void ReadField()
    {
        var sign = _scanner.Sign() < 0 || _isAllNegative ? -1 : 1;
        _scanner.SkipSpaces();
        if (_scanner.IsAtDigit && _scanner.Peek(_scanner.DigitCount) is ':' or '-')
        {
            var first = _scanner.Number();
            _scanner.Position++;
            if (_scanner.Peek(-1) == ':')
            {
                ReadClock(sign, first);
            }
            else
            {
                var months = _scanner.Number();
                MarkSeen(TimeField.Month, TimeField.Month);
                RequireInRange(months < 12);

                Add(TimeField.Month, sign * ((first * 12) + months), 0);
            }

            _scanner.Require(_scanner.Peek() is not ('.' or ':' or '-'));

            return;
        }

        var (whole, fraction) = ReadAmount();
        _scanner.SkipSpaces();
        _scanner.Require(_scanner.IsAtEnd || _scanner.IsAtLetter || IsAtTime());

        var unit = _scanner.IsAtEnd ? TimeField.Second : _scanner.IsAtLetter ? ReadUnit() : TimeField.Day;
        MarkSeen(unit == TimeField.Second && fraction != 0 ? TimeField.Microsecond : unit, unit);
        Add(unit, sign * whole, sign * fraction);
    }

    private void ReadClock(int sign, long first)
    {
        var (hours, minutes, microseconds) = _scanner.Clock(first);
        MarkSeen(TimeField.Microsecond, TimeField.Hour);
        RequireInRange(minutes <= 59 && microseconds <= Calendar.Minute + Calendar.Second);

        Add(TimeField.Microsecond, sign * (((Int128)hours * Calendar.Hour) + (minutes * Calendar.Minute) + microseconds), 0);
    }

    private (Int128 Whole, double Fraction) ReadAmount() =>
        (_scanner.Peek() == '.' && char.IsAsciiDigit(_scanner.Peek(1)) ? 0 : _scanner.WideNumber(), _scanner.Fraction());

    // PostgreSQL reads this number as one double, so a large whole part costs digits of the fraction.
    private (Int128 Whole, double Fraction) ReadIsoAmount()
    {
        var start = _scanner.Position;
        var (whole, fraction) = ReadAmount();
        var number = _scanner.NumberSince(start);
        return fraction == 0 ? (whole, 0) : ((Int128)number, number % 1);
    }

    // PostgreSQL accepts a number directly after a unit only for the shortest units, as in 1h30m.
    private TimeField ReadUnit()
    {
        var word = _scanner.Word();
        var isJoined = _scanner.Peek() is '-' or '.'
            || (word is not ([_] or "mon" or "dec") && (_scanner.IsAtDigit || _scanner.Peek() == '+'));
        var unit = TimeFields.Find(word);
        _scanner.Require(unit is <= TimeField.Millennium and not TimeField.Quarter && !isJoined);
        return unit.Value;
    }

    // A number without a unit counts days if a clock time or hours follow it.
    private bool IsAtTime()
    {
        var start = _scanner.Position;
        _scanner.Sign();
        ReadAmount();
        var isClock = _scanner.Peek() == ':';
        _scanner.SkipSpaces();
        var isTime = isClock || TimeFields.Find(_scanner.Word()) == TimeField.Hour;
        _scanner.Position = start;
        return isTime;
    }

    private void MarkSeen(TimeField first, TimeField last)
    {
        var units = (2 << (int)last) - (1 << (int)first);
        _scanner.Require((_seenUnits & units) == 0);

        _seenUnits |= units;
    }

    private void Add(TimeField unit, Int128 whole, double fraction)
    {
        if (unit >= TimeField.Year)
        {
            var years = TimeFields.MonthsOf(unit) / 12;
            _years += whole * years;
            _months += (long)Math.Round(fraction * years * 12);
        }
        else if (unit >= TimeField.Day)
        {
            var daysPerUnit = unit == TimeField.Month ? Interval.DaysPerMonth : unit == TimeField.Week ? 7 : 1;
            var days = fraction * daysPerUnit;
            _months += unit == TimeField.Month ? whole : 0;
            _days += (unit == TimeField.Month ? 0 : whole * daysPerUnit) + (long)days;
            AddMicroseconds((days - Math.Truncate(days)) * Calendar.Day);
        }
        else
        {
            _microseconds += whole * TimeFields.MicrosecondsOf(unit);
            AddMicroseconds(fraction * TimeFields.MicrosecondsOf(unit));
        }

        RequireInRange(FitsInteger(_years) && FitsInteger(_months) && FitsInteger(_days) && _microseconds == (long)_microseconds);

        static bool FitsInteger(Int128 value) => value == (int)value;
    }

    // An exact half is rounded towards zero.
    private void AddMicroseconds(double amount) =>
        _microseconds += (long)amount + (Math.Abs(amount - Math.Truncate(amount)) > 0.5 ? Math.Sign(amount) : 0);

    private void RequireInRange(bool isInRange)
    {
        if (!isInRange)
        {
            throw _scanner.OutOfRange(SqlStates.IntervalFieldOverflow, "interval field value");
        }
    }
}
