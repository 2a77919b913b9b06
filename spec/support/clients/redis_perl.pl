# Redis.pm, or a $LIBRARY with its methods, with its defaults: see ../clients.lua for what each scenario prints.
use strict;
use warnings;
use JSON::PP;
use Module::Load;

my $library = $ENV{LIBRARY} // 'Redis';
load $library;
$| = 1;
$SIG{PIPE} = 'IGNORE';
my ($scenario, $row, $port) = @ARGV;
my $redis = $library->new(server => "localhost:$port", reconnect => 60);
my $next = 0;
sub request { return ('--request', join '.', $$, time, $next++) }
sub status { return decode_json($_[0])->{status} }

sub again {
    my @words = (@_, request());
    while (1) {
        my $answer = eval { $redis->best(@words) };
        return $answer if $answer;
        $redis = eval { $library->new(server => "localhost:$port", reconnect => 60) } || $redis;
    }
}

if ($scenario eq 'talk') {
    print 'connect ', $redis->ping, "\n";
    print 'hold ', status($redis->hold('1', 'pl', "${row}1", request())), "\n";
    eval { $redis->hold('1', 'other', "${row}1", request()) };
    print "conflict $1\n" if $@ =~ /\[hold\] (\w+)/;
    my @held;
    $redis->hold('1', 'pl', "$row$_", sub { push @held, status($_[0]) }) for 2, 3;
    $redis->wait_all_responses;
    print "pipeline @held\n";
    $redis->multi;
    $redis->hold('1', 'pl', "$row$_") for 4, 5;
    print 'transaction ', join(' ', map { status($_) } $redis->exec), "\n";
} elsif ($scenario eq 'subscribe') {
    my $seat;
    $redis->subscribe('event:1', sub { $seat = decode_json($_[0])->{changes}[0]{seat} });
    print "subscribed\n";
    $redis->wait_for_messages(1) until $seat;
    print "$seat\n";
} else {
    for (1 .. 8) {
        print status(again('1', $row, '1')), "\n";
        select undef, undef, undef, 0.25;
    }
}
